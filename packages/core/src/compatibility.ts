// Names of the first release. docs/reference/older-releases.md lists them.
import type { PoolElementEngineOptions } from './pool-element/pool-element-options.ts';
import type { PoolUserEngineOptions } from './pool-user/pool-user-options.ts';
import type { RegistrarEngineOptions } from './registrar/registrar-options.ts';
import type { SessionEngineOptions } from './session/session-options.ts';

export {
  /** @deprecated Write `{ ok: false, reason, causes: [] }`. */
  failedResolution,
} from './pool-user/resolution-requests.ts';

/** @deprecated Use {@link PoolElementEngineOptions}. */
export type PoolElementOptions = PoolElementEngineOptions;
/** @deprecated Use {@link PoolUserEngineOptions}. */
export type PoolUserOptions = PoolUserEngineOptions;
/** @deprecated Use {@link RegistrarEngineOptions}. */
export type RegistrarOptions = RegistrarEngineOptions & { readonly maxBadElementReports?: number };
/** @deprecated Use {@link SessionEngineOptions}. */
export type SessionOptions = SessionEngineOptions;
