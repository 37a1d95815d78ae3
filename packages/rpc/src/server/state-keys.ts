import { hash } from 'node:crypto';
import type { CallServer, StateSealing } from '@rserpool/rpc-engine';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { StateKeySource, consoleLog, guardedLog, makeKeyAdvice } from '@rserpool/pool/internal';
import { poolHandle } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import type { ServeOptions } from './serve-options.ts';

/** The keys of a server: those of its option, or else of RSERPOOL_KEY, or else of its credential. */
export class StateKeys extends StateKeySource implements StateSealing {
  readonly poolHandle: PoolHandle;
  readonly maxTokenAgeMs: number;
  readonly wallClockMs = (): number => Date.now();
  /** They are told when the keys change. */
  readonly servers = new Set<CallServer>();

  /** @throws RSerPoolError invalid-argument */
  constructor(pool: string, options: Omit<ServeOptions<object, unknown>, 'methods'>) {
    super(options, 'variable');
    this.poolHandle = poolHandle(pool);
    this.maxTokenAgeMs = options.maxTokenAgeMs ?? Infinity;
    if (this.listsNoKey)
      guardedLog(options.log ?? consoleLog)('warn', 'keyless tokens accepted', {
        text: "The key list has 'none', so anybody can forge session tokens and journals. Remove it once the tokens that were made without a key have been saved again.",
        pool,
      });
  }

  override renew(credentialText: string): boolean {
    const hasChanged = super.renew(credentialText);
    if (hasChanged) for (const server of this.servers) server.onNewKeys();
    return hasChanged;
  }
}

export function digest(data: Uint8Array | string): string {
  return hash('sha256', data, 'base64url');
}

export function missingKeyError(pool: string, advice = makeKeyAdvice): RSerPoolError {
  return new RSerPoolError(
    ErrorCode.invalidArgument,
    `key: pool '${pool}' encrypts the session state and journals that its clients hold, so all its servers need the same secret key. ${advice}`,
  );
}
