// What registrars, servers and clients do where releases differ. Calls have a table of their own.
import type { PolicyDefinition } from '@rserpool/core';
import type { SessionOptions } from '../pool-user/session-options.ts';
import { defaultTimeoutMs } from '../waiting.ts';
import { rulesOf } from './switch.ts';
import type { RuleTable, SwitchOptions } from './switch.ts';
import { withoutIncrements } from './without-increments.ts';

export interface PoolRules {
  /** A caller with a signal or a deadline decides itself when to give up, also on an unknown pool. */
  readonly waitsForCaller: boolean;
  /** No IP address gets all sessions, however low `maxSessions` is. */
  readonly alwaysReservesSessions: boolean;
  /** A registrar with `announce` listens on all interfaces. */
  readonly announcerListensEverywhere: boolean;
  /** A server with `announce` and no `registrars` listens on all interfaces. */
  readonly announcedServerListensEverywhere: boolean;
  /** The address of a `service` is probed and followed. Otherwise it is fixed at the start, and checked as it was named, or on loopback. */
  readonly followsServiceAddress: boolean;
  /** `drainTimeoutMs` limits every drain. Otherwise only those that pass it to `drain()`, as `serve` does on a signal. */
  readonly limitsEveryDrain: boolean;
  /** A server counts as drained only when no handler runs. */
  readonly drainWaitsForHandlers: boolean;
  /** `state.phase` of a server that has left its pool because it is sick. Default: that of its registration. */
  readonly sickPhase?: 'stopped';
  /** How long a client without `staleCacheMs` selects from its cache although it lacks the pool's policy. */
  readonly unknownPolicyCacheMs: number;
  /** Gives a custom policy as registrars run it. */
  readonly registrarPolicy: (policy: PolicyDefinition) => PolicyDefinition;
}

const defaults: PoolRules = {
  waitsForCaller: true,
  alwaysReservesSessions: false,
  announcerListensEverywhere: true,
  announcedServerListensEverywhere: true,
  followsServiceAddress: true,
  limitsEveryDrain: true,
  drainWaitsForHandlers: true,
  unknownPolicyCacheMs: 0,
  registrarPolicy: (policy) => policy,
};

const table: RuleTable<PoolRules> = {
  '0.1': {
    ...defaults,
    waitsForCaller: false,
    alwaysReservesSessions: true,
    announcerListensEverywhere: false,
  },
  '0.2': {
    ...defaults,
    announcedServerListensEverywhere: false,
    followsServiceAddress: false,
    limitsEveryDrain: false,
    drainWaitsForHandlers: false,
    sickPhase: 'stopped',
    unknownPolicyCacheMs: Infinity,
    registrarPolicy: withoutIncrements,
  },
  '0.3': defaults,
};

export function poolRulesOf(options: SwitchOptions): PoolRules {
  return rulesOf(table, options);
}

/** The default time to wait. */
export function timeoutMsBeside(signal: AbortSignal | undefined, options: SwitchOptions): number {
  return signal !== undefined && poolRulesOf(options).waitsForCaller ? Infinity : defaultTimeoutMs;
}

/** The default of `waitForPool`. */
export function waitsForPool({ deadlineMs, signal }: SessionOptions, options: SwitchOptions): boolean {
  return (deadlineMs !== undefined || signal !== undefined) && poolRulesOf(options).waitsForCaller;
}
