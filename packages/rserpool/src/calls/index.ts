export { CallError } from './call-error.ts';
export * from './call-types.ts'; // so that applications can add to Call
export type { Inputs, SchemaIssue, SchemaResult, StandardSchema } from './server/contracts.ts';
export type { ClientCall, ClientCallEvents, ClientHook, ItemMapper, ServerHook } from './hooks.ts';
export type {
  Step,
  StepFunction,
  StepOptions,
  StreamFunction,
  StreamStep,
} from './server/steps/step-types.ts';
// oxlint-disable-next-line typescript/no-deprecated -- released, so it stays
export { serve } from './server/serve.ts';
export type { ServeOptions, ServiceOptions } from './server/serve-options.ts';
export type {
  Checked,
  CheckedOptions,
  ContextOf,
  PoolServer,
  ServedApi,
  StrictlyChecked,
} from './server/serve-types.ts';
