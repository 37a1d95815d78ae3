// `@rserpool/pool/internal`: plumbing for the other packages of this repository. It is not published, so it may change freely.
export { isPlainObject } from '@rserpool/pool-engine';
export { formatThrown } from './format-thrown.ts';
export { guarded, guardedLog } from './guarded.ts';
export { createHttpServer, listenHttp, sendAnswer, serveHttp, textAnswer } from './http/http-server.ts';
export type { HttpAnswer, HttpRoute, HttpServer } from './http/http-server.ts';
export { jsonText } from './http/json-text.ts';
export { LabelCounter } from './http/label-counter.ts';
export { Histogram, MetricRegistry, metricsContentType } from './http/metric-registry.ts';
export type { MetricLabels, Sample } from './http/metric-registry.ts';
export type { RefusedStateReason, SessionMetrics } from './pool-element/session-metrics.ts';
export { isOwnHost } from './http/own-host.ts';
export { serveProbes } from './http/probe-endpoint.ts';
export { registrarProbes } from './http/registrar-probes.ts';
export { callAuditEvents, consoleLog } from './log.ts';
export { applicationMessage, incomingMessages } from './messages/application-message.ts';
export { isUnknownName, parseAddress } from './network/address.ts';
export { hostAndPortText, parseHostAndPort } from './network/host-and-port.ts';
export type { HostAndPort } from './network/host-and-port.ts';
export { withSctpByDefault } from './network/sctp-by-default.ts';
export {
  abortSignal,
  callback,
  check,
  checkOptions,
  flag,
  integer,
  listOf,
  milliseconds,
  number,
  oneOf,
  pick,
  plainObject,
  poolName,
  rejectUnknownOption,
  text,
  misplacedOption,
  wrongArgument,
} from './options/check-options.ts';
export type { Check, Checks, Given, OrUndefined } from './options/check-options.ts';
export { clientChecks, networkChecks } from './options/client-options.ts';
export { describeText, describeType, looksSecret } from './options/describe-value.ts';
export { elementVariables, withClientEnvironment, withEnvironment } from './options/environment.ts';
export { checkLabels, serverLabels } from './options/labels.ts';
export { readFileAs, textOfFile } from './security/text-file.ts';
export {
  emptyGuardText,
  isEmptyGuard,
  readVariable,
  severalValues,
  variableName,
} from './options/variables.ts';
export { warnOnce } from './options/warnings.ts';
export {
  assertPolicyModule,
  isPolicyDefinition,
  policiesCheck,
  policyExportsOf,
} from './policies/policy-module.ts';
export { PolicyReporter, statusWithoutSessions } from './policies/policy-reporter.ts';
export { reportedPolicy } from './policies/reported-policy.ts';
export { heapSize, maxYoungGenerationBytes, measureMemory, mebibyte } from './heap-size.ts';
export type { HeapSize } from './heap-size.ts';
export {
  loadReportIntervalMs,
  notableLoadChange,
  pause,
  sessionPolicy,
  shareSessions,
} from './pool-element/balance.ts';
export { Batches } from './pool-element/batches.ts';
export { Departure, isListenerArgument } from './pool-element/departure.ts';
export type { Initiator } from './pool-element/departure.ts';
export { MissingStateKeyError } from './pool-element/missing-state-key.ts';
export { poolElementChecks } from './pool-element/pool-element-options.ts';
export { closeProbe, portProblem } from './pool-element/port-probe.ts';
export type { ServerAddress } from './pool-element/port-probe.ts';
export type { LayerReports, ProtocolLayer } from './pool-element/protocol-layer.ts';
export { defaultDrainTimeoutMs, waitUntilEmpty, workShare } from './pool-element/session-drain.ts';
export { drainOnSignals } from './pool-element/signals.ts';
export type { Leaver, SignalOptions } from './pool-element/signals.ts';
export { StateKeySource, makeKeyAdvice } from './pool-element/state-key-source.ts';
export type { ElementAttempts } from './pool-user/element-attempts.ts';
export { sessionChecks } from './pool-user/session-options.ts';
export { emptyToken, isTokenOfSource } from './pool-user/token-source.ts';
export { poolUserChecks } from './pool-user/pool-user.ts';
export { misspeltVariableTexts, warnAboutMisspeltVariables } from './options/misspelt-variables.ts';
export { credentialStateKey } from './security/credential-files.ts';
export { pemDecoding } from './security/text-file.ts';
export { deferred, never, spread, waitAtMost, waitFor } from './waiting.ts';
export type { Deferred } from './waiting.ts';
export { textWithoutCode } from './rserpool-error.ts';
export { defaultProxyDrainMs, drainNewsMs } from './pool-element/server-clients.ts';
export type { ServerHooks } from './pool-element/existing-server.ts';
