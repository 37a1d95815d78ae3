// What registrars, servers and clients do where releases differ. Calls have a table of their own.
import type { SessionOptions } from '../client/session.ts';
import { defaultTimeoutMs } from '../waiting.ts';
import { rulesOf } from './switch.ts';
import type { RuleTable, SwitchOptions } from './switch.ts';

export interface PoolRules {
  /** A caller with a signal or a deadline decides itself when to give up, also on an unknown pool. */
  readonly waitsForCaller: boolean;
  /** No IP address gets all sessions, however low `maxSessions` is. */
  readonly alwaysReservesSessions: boolean;
  /** A registrar with `announce` listens on all interfaces. */
  readonly announcerListensEverywhere: boolean;
}

const defaults: PoolRules = {
  waitsForCaller: true,
  alwaysReservesSessions: false,
  announcerListensEverywhere: true,
};

const table: RuleTable<PoolRules> = {
  '0.1': {
    ...defaults,
    waitsForCaller: false,
    alwaysReservesSessions: true,
    announcerListensEverywhere: false,
  },
  '0.2': defaults,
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
