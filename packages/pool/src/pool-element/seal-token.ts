import { randomBytes } from 'node:crypto';
import { sealedHeaderOf, wholeCookie } from '@rserpool/pool-engine/internal';
import { poolHandle } from '@rserpool/wire';
import { checkOptions, poolName, text } from '../options/check-options.ts';
import { decodeToken, encodeToken } from '../pool-user/session-token.ts';
import type { TokenContent } from '../pool-user/session-token.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { stateKeys } from './state-key-text.ts';

/** Options of {@link sealToken}. Both are required. */
export interface SealTokenOptions {
  /** The name of the token's pool. */
  readonly pool: string;
  /** The state key of the pool's servers, as in their option `key`, in RSERPOOL_KEY or in the file `state.key` of their credential. */
  readonly key: string;
}

/**
 * Converts a token of servers with `cookies: 'plain'` into one for servers with a state key. It keeps the state, the position and the
 * source, and needs no network. A token that has no state, or already has this key, stays as it is, so a migration can be repeated.
 *
 * **Convert only tokens from your own storage.** Whoever has held a plain token can have changed its state.
 * @throws `RSerPoolError` with the code `state-refused` if the token is damaged, or has another pool or key; `invalid-argument` for an
 * invalid option, or a state above 65,464 bytes.
 * @example
 * ```ts
 * import { readFile, writeFile } from 'node:fs/promises';
 * import { sealToken } from 'rserpool';
 *
 * const key = await readFile('state.key', 'utf8');
 * await writeFile('sealed.token', sealToken(await readFile('plain.token', 'utf8'), { pool: 'rows', key }));
 * ```
 */
export function sealToken(token: string, options: SealTokenOptions): string {
  checkOptions('sealToken', options, { pool: poolName, key: text }, ['pool', 'key']);
  text(token, 'token');
  const pool = poolHandle(options.pool);
  const keys = stateKeys(options.key);
  const content = contentOf(token, options.pool);
  const { cookie: stored } = content;
  if (stored === undefined || keys.some(({ seal }) => seal.open(stored, pool).ok)) return token;
  if (sealedHeaderOf(stored) !== undefined) {
    const message =
      "sealToken: the token is not plain, and this key does not open it. If its servers have the option 'cookies', keep that: the token needs no conversion, and the bytes of 'cookies.keys' do not work as 'key'. If they had another 'key', list both, as in 'new,old'";
    throw new RSerPoolError(ErrorCode.stateRefused, message);
  }
  const order = { sessionId: randomBytes(8).readBigUInt64BE(), sequence: 1 };
  const cookie = wholeCookie(keys[0].seal, stored, pool, order);
  if (cookie === undefined) {
    const message = `sealToken: the state has ${stored.length} bytes, but an encrypted one has at most 65,464; resume it at a server with cookies: 'plain', and save a smaller state`;
    throw new RSerPoolError(ErrorCode.invalidArgument, message);
  }
  return encodeToken({ ...content, cookie }, pool);
}

function contentOf(token: string, pool: string): TokenContent {
  try {
    return decodeToken(token, poolHandle(pool));
  } catch (cause) {
    const message = `sealToken: this is not an intact token of pool '${pool}'; pass the text that session.save() has returned`;
    throw new RSerPoolError(ErrorCode.stateRefused, message, { cause });
  }
}
