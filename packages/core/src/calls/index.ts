export { callFailures, jsonOf } from './call-messages.ts';
export type { CallFailure, CallMeta } from './call-messages.ts';
export * from './call-server.ts';
export type { CallKind, CallService, RunningCall, ServedCall } from './served-call.ts';
export * from './caller.ts';
