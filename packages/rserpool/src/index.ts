// Calls and sessions: all that most applications need.
export { serve, connect } from './calls/index.ts';
export * from './calls/index.ts';
export * from './calls/call-types.ts'; // so that applications can add to Call
export { ErrorCode, RSerPoolError } from './rserpool-error.ts';
export { silent } from './log.ts';
export type { Log } from './log.ts';

// Servers and clients that exchange messages, as RFC 5352 describes them.
export { PoolElement } from './server/pool-element.ts';
export type { PoolElementEvents } from './server/pool-element-events.ts';
export type { AdvertisedAddresses, CookieKeys, PoolElementOptions } from './server/pool-element-options.ts';
export { ServedSession } from './server/served-session.ts';
export type {
  ServedSessionClosed,
  ServedSessionEndReason,
  ServedSessionEvents,
} from './server/served-session.ts';
export { PoolUser } from './client/pool-user.ts';
export type { PoolUserEvents, PoolUserOptions, ResolveOptions } from './client/pool-user.ts';
export { Session } from './client/session.ts';
export type { SessionEvents } from './client/session.ts';
export type { RequestOptions, SessionOptions } from './client/session-options.ts';
export type { ApplicationMessage, SendOptions } from './messages/application-message.ts';
export type { DeriveState } from './messages/state-parts.ts';

// A registrar inside the application.
export { Registrar } from './registrar/registrar.ts';
export type { RegistrarEvents, RegistrarOptions } from './registrar/registrar.ts';
export type { AddressTexts, ServiceAddresses } from './registrar/registrar-service.ts';
export type { HealthCheckOptions } from './server/health-check.ts';
export type {
  ElementState,
  RegisteredServer,
  PoolState,
  RegistrarState,
} from './registrar/registrar-state.ts';
export { rfcTimers } from '@rserpool/core';

// Addresses, transports and security, for all of them.
export { addressText, parseServiceAddress, WellKnownPort } from './network/address.ts';
export type { ServiceAddress } from './network/address.ts';
export type { AnnounceOptions } from './network/announcements.ts';
export type { ProbeOptions } from './http/probe-options.ts';
export type { ClientOptions } from './options/client-options.ts';
export type { NetworkOptions } from './network/network.ts';
export type { SecurityOptions } from './security/credential.ts';
export type { TlsFiles } from './security/tls-files.ts';
export { transportNames } from './network/transport-choice.ts';
export type { TransportName } from './network/transport-choice.ts';
export { preSharedKeyTls } from '@rserpool/transport';
export type { PreSharedKeyOptions } from '@rserpool/transport';

// Types that the exports above refer to, so that an application needs no other package.
export type {
  CallAttempt,
  CookieOrder,
  CookieOrigin,
  CookieRefusal,
  DownReason,
  FailoverCompleted,
  FailoverReason,
  FailoverStarted,
  HandlespaceLimits,
  Host,
  LogLevel,
  Message,
  PeerState,
  PeerView,
  PolicyDefinition,
  PolicyMember,
  PolicyOrder,
  PoolElementEvent,
  PoolElementState,
  PoolUserEvent,
  PoolUserState,
  ReadableParts,
  RegistrarEvent,
  RegistrarLimits,
  RegistrarStatistics,
  RegistrarTimers,
  RemovalReason,
  SelectionFailure,
  SessionClosed,
  SessionElement,
  SessionEnd,
  SessionState,
  StateParts,
  StateRefusal,
  Timer,
} from '@rserpool/core';
export type { ElementStatus, PolicyModule } from './policies/policy-module.ts';
export type { TlsTransportOptions, TransportTiming } from '@rserpool/transport';
export type {
  DccpTransport,
  ElementDescription,
  ErrorCause,
  Labels,
  ServerState,
  ServerStatus,
  ServiceState,
  MessageTransport,
  OpaqueTransport,
  Policy,
  PoolElementParameter,
  PoolHandle,
  Profile,
  SctpTransport,
  TcpTransport,
  Transport,
  UdpTransport,
} from '@rserpool/wire';

// The declaration files of applications name these, where they export a server or a method of a pool.
export type { AnyIfCompared, PromisedStream, UnknownIfCompared } from './compatibility/hand-made-types.ts';
export type { Nameless } from './compatibility/nameless.ts';

// Plumbing, marked @internal where it is declared. Releases have exported it, so it stays. New plumbing goes into internal.ts.
export { portWithoutBrackets } from './network/address.ts';
export { parseLabels } from './options/labels.ts';
export { logLine } from './log.ts';
export { Network } from './network/network.ts';
export type { AddressUse } from './network/network.ts';
export { nodeCookieCrypto } from './server/node-cookie-crypto.ts';
export { NodeHost } from './network/node-host.ts';
export { fromWirePolicy, toWirePolicy } from './options/policy.ts';
export { readAccessFile } from './security/credential.ts';
export { credentialFiles } from './security/credential-files.ts';
export { keyFileForm, readKeyFile, readTextFile } from './security/text-file.ts';
export { readTlsFiles } from './security/tls-files.ts';
export { WatchedFiles } from './security/watched-files.ts';
