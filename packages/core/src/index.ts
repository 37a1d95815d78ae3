export * from './compatibility.ts';
export * from './codec-channel/codec-channel.ts';
export * from './codec-channel/message-codec.ts';
export * from './codec-channel/unread-budget.ts';
export * from './port/association.ts';
export * from './port/channel.ts';
export * from './port/host.ts';
export * from './port/addresses.ts';
export type { NameLookup, Place } from './names/looked-up-name.ts';
export * from './port/transport-error.ts';
export * from './session/cookie-history.ts';
export * from './session/cookie-seal.ts';
export type { ElementConnector, SessionElement } from './session/element-connection.ts';
export * from './session/element-selector.ts';
export * from './session/sealed-cookies.ts';
export * from './session/served-session.ts';
export * from './session/session-engine.ts';
export * from './session/session-handler.ts';
export * from './session/session-options.ts';
export type { HandlespaceLimits, Rejection } from './handlespace/admission.ts';
export type { Element } from './handlespace/element.ts';
export type { HandleTable, HandleTablePage } from './handlespace/handle-table.ts';
export { Handlespace } from './handlespace/handlespace.ts';
export type { Acceptance, HandlespaceOptions, RegisterResult } from './handlespace/handlespace.ts';
export type { Pool } from './handlespace/pool.ts';
export type { PolicyDefinition, PolicyMember, PolicyOrder } from './policies/policy-definition.ts';
export { PolicyRegistry } from './policies/policy-registry.ts';
export { policyDefinitions, standardPolicies } from './policies/standard-policies.ts';
export type { PoolElementEvent, PoolElementHost } from './pool-element/element-context.ts';
export * from './pool-element/pool-element-engine.ts';
export * from './pool-element/pool-element-options.ts';
export * from './pool-user/pool-user-engine.ts';
export * from './pool-user/pool-user-options.ts';
export type { Resolution, ResolutionFailure } from './pool-user/resolution-requests.ts';
export * from './registrar-hunt/registrar-hunt-options.ts';
export { RegistrarEngine } from './registrar/registrar-engine.ts';
export type { PeerView } from './registrar/registrar-engine.ts';
export type { PeerState } from './registrar/enrp/peer.ts';
export * from './registrar/registrar-event.ts';
export * from './registrar/registrar-limits.ts';
export { defaultTimers, rfcTimers } from './registrar/registrar-options.ts';
export type {
  RegistrarHost,
  RegistrarEngineOptions,
  RegistrarTimers,
} from './registrar/registrar-options.ts';
export { RegistrarStatistics } from './registrar/registrar-statistics.ts';
export { SharedPlaces } from './structures/shared-places.ts';
export * from './calls/index.ts';
