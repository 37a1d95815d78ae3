// `rserpool/rpc/handler`: serves browser clients from a route of the application, without a registrar or a gateway.
export type { Call } from './calls/call-types.ts';
export type { ServerHook } from './calls/hooks.ts';
export { CallError } from './calls/public-call-error.ts';
export type { CallErrorHasNoSubclasses_UseCodeAndData } from './calls/public-call-error.ts';
export { deleteSession } from './named/delete-session.ts';
export { abandon, resealSession, unfinished } from './named/session-functions.ts';
export type { UnfinishedCall } from './named/session-functions.ts';
export type { Store, StoreEntry } from './named/store.ts';
export { sweep } from './named/sweep.ts';
export { liveStream } from './server/live-stream.ts';
export { removedStep, uninterrupted } from './steps/step-functions.ts';
export type { Step } from './steps/step-types.ts';
export type { HandlerOptions } from './relay/handler-options.ts';
export { handler } from './relay/handler.ts';
export type { RouteHandler } from './relay/handler.ts';
export type { RouteSessions } from './relay/route-sessions.ts';
export { nodeListener } from './relay/node-listener.ts';
