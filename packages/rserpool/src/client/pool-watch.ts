import { sleep } from '@rserpool/transport';
import type { PoolElementParameter } from '@rserpool/wire';
import type { PoolUser } from './pool-user.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** Our registrars report changes of a pool that they know. RSPLIB's do not, so they are asked this often. */
const askIntervalMs = { known: 5_000, unknown: 1_000 };

/**
 * Yields the members of a pool, and again when they change.
 * @param user subscribes to pools; closed at the end
 */
export async function* watchPool(
  user: PoolUser,
  pool: string,
  signal: AbortSignal,
): AsyncGenerator<readonly PoolElementParameter[], undefined> {
  let pause = new AbortController();
  user.on('event', ({ type }) => {
    if (type === 'pool-changed' || type === 'home-found') pause.abort();
  });
  let known: string | undefined;
  try {
    while (!signal.aborted) {
      pause = new AbortController(); // before the question, so that no change is missed
      const view = await user.members(pool, { signal }).catch(unlessSilent);
      const members = view
        ?.map(({ element }) => element)
        .sort((one, other) => one.elementId - other.elementId);
      const now = JSON.stringify(members?.map(({ elementId, userTransport }) => [elementId, userTransport]));
      if (members !== undefined && now !== known) yield members;
      known = members === undefined ? known : now;
      const isUnknown = view?.every(({ standing }) => standing === 'unconfirmed') === true;
      const waitMs = isUnknown ? askIntervalMs.unknown : askIntervalMs.known;
      const either = AbortSignal.any([signal, pause.signal]);
      await sleep(waitMs, undefined, { signal: either }).catch(() => undefined); // a change ends the pause
    }
  } finally {
    await user.close();
  }
  return undefined;
}

/** The log says when no registrar answers. */
function unlessSilent(thrown: unknown): undefined {
  const { code } = RSerPoolError.from(thrown);
  if (code !== ErrorCode.noRegistrar && code !== ErrorCode.aborted) throw thrown;
}
