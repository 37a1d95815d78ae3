export { CallError } from './call-error.ts';
export * from './call-types.ts'; // so that applications can add to Call
export { connect } from './connect.ts';
export type {
  Closable,
  ConnectOptions,
  Pool,
  ResumeOptions,
  Savable,
  SaveOptions,
  Sessions,
} from './connect.ts';
export type { Inputs, SchemaIssue, SchemaResult, StandardSchema } from './contracts.ts';
export type { ClientCall, ClientCallEvents, ClientHook, ItemMapper, ServerHook } from './hooks.ts';
export { saveSession } from './remote-object.ts';
export type { Step, StepFunction, StreamFunction, StreamStep } from './steps/step-types.ts';
export { serve } from './serve.ts';
export type { ServeOptions, ServiceOptions } from './serve-options.ts';
export type {
  Checked,
  CheckedOptions,
  ContextOf,
  PoolServer,
  ServedApi,
  StrictlyChecked,
} from './serve-types.ts';
