export { callFailures, diverged, failureOf } from './call-failures.ts';
export type { CallFailure } from './call-failures.ts';
export { callMessage, maxJournalBytes, readReply, renewalOf, streamWindow } from './call-messages.ts';
export type { CallMeta, CallReply, CallRequest, CallStatus, Departure, Received } from './call-messages.ts';
export { CallClient } from './client/call-client.ts';
export type { PageRouting } from './call-messages.ts';
export type { CallAttempt, CallObserver, CallOrder, CallOutcome, CallPosition } from './client/call-order.ts';
export type { CallSession } from './client/call-session.ts';
export type { CallClientOptions } from './client/client-options.ts';
export type { SavedSession } from './client/held-state.ts';
export type { PendingCall } from './client/pending-call.ts';
export { withLosses } from './client/server-losses.ts';
export type { LossCounts } from './client/server-losses.ts';
export { historyNameOf, keyMarkOf, stepKeyMark, tokenNameOf } from './history-name.ts';
export { measureJson, textHeapBytes } from './json-measure.ts';
export type { JsonMeasure } from './json-measure.ts';
export { MemoryBudget } from './memory-budget.ts';
export type { InputBudgets } from './memory-budget.ts';
export { CallScheduler, callLimitDefaults } from './server/call-scheduler.ts';
export type { CallLimits, HeldSession } from './server/call-scheduler.ts';
export { CallServer } from './server/call-server.ts';
export { graceMs } from './server/client-link.ts';
export type { Journal, JournalCipher } from './server/journal.ts';
export { KeptState } from './server/kept-state.ts';
export type { KeyOrder } from './server/key-scheme.ts';
export { ResultPacker } from './server/result-packer.ts';
export { isAtPaidCheckpoint, joinResume, repeatsEffects, splitResume } from './server/resume.ts';
export type { CallKind, CallService, CheckpointEnd, RunningCall, ServedCall } from './server/served-call.ts';
export { callEndings } from './server/call-ending.ts';
export type { CallEnding } from './server/call-ending.ts';
export type { CallMeter, CallServerOptions, JournalCiphers } from './server/server-options.ts';
export type { StateKey, StateSealing } from './server/state-cookies.ts';
export { isPlainJson } from './state-fields.ts';
export * from './value-codec.ts';
export { jsonCopy } from './value-notes.ts';
export { isValueLimitError, maxDepth as maxValueDepth } from './value-writer.ts';
export type { Instances } from './value-writer.ts';
export {
  canonicalForm,
  decodeText,
  encodeValue,
  jsonOf,
  maxValueBytes,
  sortedForm,
  textOfValue,
  withinLimit,
} from './values.ts';
export type { EncodedValue } from './values.ts';
