// `@rserpool/rpc/internal`: the plumbing of RPC, for the other packages of this repository. It is not packed, so it may change freely.
export type { CallingPool } from './client/calling-pool.ts';
export { clientOf } from './client/connect.ts';
export { itemsOf } from './client/item-reader.ts';
export { callByName, saveParts } from './client/remote-object.ts';
export { sessionOf } from './client/session-of.ts';
export { cookieOf } from './client/session-token.ts';
export { requestType } from './browser/protocol.ts';
export { ApiError, isUnfinished, withoutAddresses } from './relay/api-error.ts';
export { Callers, headerOf } from './relay/callers.ts';
export type { Caller, CallerOptions } from './relay/callers.ts';
export { allowingHeaders, readOrigin, refusingHeaders } from './relay/origins.ts';
export { exceededInputLimit } from './relay/input-limits.ts';
export { PageRelay } from './relay/page-relay.ts';
