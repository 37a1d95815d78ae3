// `rserpool/rpc`: calls, sessions and steps.
export { Registrar, silent } from '@rserpool/pool';
export type { Log } from '@rserpool/pool';
export type { CallAttempt } from '@rserpool/rpc-engine';

export * from './calls/call-types.ts'; // so that applications can add to Call
export type { CallOptions } from './client/call-options.ts';
export type { Closable, Methods, Pool, Savable, Sessions } from './client/client-types.ts';
export { connect } from './client/connect.ts';
export type { ConnectOptions } from './client/connect.ts';
export { saveSession } from './client/remote-object.ts';
export type { SaveOptions } from './client/save-options.ts';
export type { NamedSessionOptions, ResumeOptions } from './client/session-of.ts';
export type { ClientCall, ClientCallEvents, ClientHook, ItemMapper, ServerHook } from './calls/hooks.ts';
export type { Inputs, SchemaIssue, SchemaResult, StandardSchema } from './server/contracts.ts';
export type {
  Checked,
  CheckedOptions,
  ContextOf,
  PoolServer,
  ServedApi,
  StrictlyChecked,
} from './server/serve-types.ts';
export type { Step, StepFunction, StepOptions, StreamFunction, StreamStep } from './steps/step-types.ts';

export { CallError } from './calls/public-call-error.ts';
export type { CallErrorHasNoSubclasses_UseCodeAndData } from './calls/public-call-error.ts';
export { deleteSession } from './named/delete-session.ts';
export { abandon, resealSession, unfinished } from './named/session-functions.ts';
export type { UnfinishedCall } from './named/session-functions.ts';
export type { Store, StoreEntry } from './named/store.ts';
export { sweep } from './named/sweep.ts';
export { liveStream } from './server/live-stream.ts';
export { removedStep, uninterrupted } from './steps/step-functions.ts';
export { serve } from './server/serve.ts';
export type { MethodOptions, ServeOptions } from './server/serve-options.ts';

// The declaration files of applications name this, where they export a server.
export type { Nameless } from './server/nameless.ts';
