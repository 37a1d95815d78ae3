// `rserpool/rpc`: calls, sessions and steps. It is a layer of rules over the engine of the released entry points, with the same formats and keys.
export { Registrar, silent } from '@rserpool/pool';
export type { Log } from '@rserpool/pool';
export type { CallAttempt } from '@rserpool/call-engine';

export * from '../calls/call-types.ts'; // so that applications can add to Call
export type { Closable, ResumeOptions, Savable, SaveOptions } from '../calls/client/connect.ts';
export type { ClientCall, ClientCallEvents, ClientHook, ItemMapper, ServerHook } from '../calls/hooks.ts';
export type { Inputs, SchemaIssue, SchemaResult, StandardSchema } from '../calls/server/contracts.ts';
export type {
  Checked,
  CheckedOptions,
  ContextOf,
  PoolServer,
  ServedApi,
  StrictlyChecked,
} from '../calls/server/serve-types.ts';
export type {
  Step,
  StepFunction,
  StepOptions,
  StreamFunction,
  StreamStep,
} from '../calls/server/steps/step-types.ts';

export { CallError } from './call-error.ts';
export type { CallErrorHasNoSubclasses_UseCodeAndData } from './call-error.ts';
export type { CallOptions, Methods, Pool, Sessions } from './client-types.ts';
export { connect, saveSession } from './connect.ts';
export type { ConnectOptions } from './connect.ts';
export { liveStream } from '../calls/server/live-stream.ts';
export type { WithoutDroppedOptions } from '../calls/entry-options.ts';
export { serve } from './serve.ts';
export type { ServeOptions } from './serve.ts';
export type { MethodOptions } from './service-options.ts';
