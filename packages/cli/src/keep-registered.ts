import { ErrorCode, PoolElement, RSerPoolError } from 'rserpool';
import type { PoolElementOptions } from 'rserpool';
import type { ServerAddress } from 'rserpool/internal';
import type { Output } from './output/output.ts';

/**
 * Puts a server into its pool as soon as it works, and says whenever it leaves and returns.
 * @param check whether the server works at the address that clients are told
 * @returns undefined if the signal fired before
 */
export async function keepRegistered(
  options: PoolElementOptions & { readonly signal: AbortSignal },
  check: (server: ServerAddress) => Promise<boolean>,
  { output, json }: { readonly output: Output; readonly json: boolean },
): Promise<PoolElement | undefined> {
  try {
    const element = await PoolElement.registerGuarded(
      { ...options, timeoutMs: Infinity },
      () => undefined,
      check,
    );
    const { pool } = options;
    const tell = (isHealthy: boolean): void => {
      const { address } = element;
      if (json) output.json({ event: isHealthy ? 'registered' : 'removed', pool, address });
      else output.line(`${address} ${isHealthy ? `is in pool ${pool}` : 'does not work, and left the pool'}`);
    };
    element.on('health', tell);
    tell(true);
    return element;
  } catch (thrown) {
    if (thrown instanceof RSerPoolError && thrown.code === ErrorCode.aborted) return undefined;
    throw thrown;
  }
}
