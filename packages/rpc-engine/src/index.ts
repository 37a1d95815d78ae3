export { stepFields } from './audit-log.ts';
export { callFailures, diverged, failureOf } from './call-failures.ts';
export type { CallFailure } from './call-failures.ts';
export { callMessage, maxJournalBytes, readReply, renewalOf } from './call-messages.ts';
export type { CallMeta, CallReply, CallRequest, CallStatus, Departure, Received } from './call-messages.ts';
export { CallClient } from './client/call-client.ts';
export type { PageRouting, StepStatus } from './call-messages.ts';
export type {
  CallAttempt,
  CallHandle,
  CallObserver,
  CallOrder,
  CallOutcome,
  CallPosition,
} from './client/call-order.ts';
export type { CallSession } from './client/call-session.ts';
export type { CallClientOptions } from './client/client-options.ts';
export type { SavedSession } from './client/held-state.ts';
export { PendingCall } from './client/pending-call.ts';
export { withLosses } from './client/with-losses.ts';
export { defaultMaxDeliveryAttempts, firstSuspectLoss, PoisonRule } from '@rserpool/pool-engine/internal';
export type { LossCounts } from '@rserpool/pool-engine/internal';
export { asDiagnosis, hiddenException, isDiagnosis, usageError } from './diagnoses.ts';
export { HeldBudget, memoryRejections } from './held-budget.ts';
export type { MeasuredMemory } from './held-budget.ts';
export { historyNameOf, keyMarkOf, stepKeyMark, tokenNameOf } from './history-name.ts';
export { measureJson, textHeapBytes } from './json-measure.ts';
export type { JsonMeasure } from './json-measure.ts';
export { MemoryBudget } from './memory-budget.ts';
export type { InputBudgets } from './memory-budget.ts';
export type { ClosableCall, HolderParts, StoredValue, StorePort, StoreResult } from './named/holder-parts.ts';
export { NamedCall } from './named/named-call.ts';
export type { CallTry, MissedCalls } from './named/call-try.ts';
export {
  abandonMethod,
  finishMethod,
  isHolderMethod,
  sessionIdMeta,
  unfinishedMethod,
} from './named/named-protocol.ts';
export type { StartedStep } from './named/named-protocol.ts';
export { closeCalls, NamedSession } from './named/named-session.ts';
export { callCountOf, maxConfirmationMs } from './named/session-entry.ts';
export type { CallCount } from './named/session-entry.ts';
export type { StoreCall } from './named/store-call.ts';
export { StoreGate } from './named/store-gate.ts';
export type { FoundCall } from './named/upkeep-call.ts';
export { WriteQueues } from './named/write-queues.ts';
export { CallScheduler, callLimitDefaults } from './server/call-scheduler.ts';
export type { CallLimits } from './server/call-scheduler.ts';
export { CallServer } from './server/call-server.ts';
export { graceMs } from './server/client-link.ts';
export { maxRememberedKeys } from './server/finished-keys.ts';
export type { Journal, JournalCipher } from './server/journal.ts';
export { KeptState } from './server/kept-state.ts';
export { ResultPacker } from './server/result-packer.ts';
export { joinResume, repeatsEffects, splitResume } from './server/resume.ts';
export type { CallService, RunningCall, ServedCall } from './server/served-call.ts';
export { callEndings, endingOf } from './server/call-ending.ts';
export type { CallEnding } from './server/call-ending.ts';
export type { CallMeter, CallServerOptions, JournalCiphers } from './server/server-options.ts';
export type { StateSealing } from './server/state-cookies.ts';
export { isStopFailure, needsDeparture } from './stopping.ts';
export { maxDepth as maxValueDepth } from './value-writer.ts';
export {
  decodeText,
  encodeValue,
  exactTextOf,
  maxValueBytes,
  sortedForm,
  textOfValue,
  withinLimit,
} from './values.ts';
export type { EncodedValue } from './values.ts';
