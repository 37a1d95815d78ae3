import type { CookieRefusal } from '@rserpool/pool-engine';
import type { Open } from '../call-messages.ts';
import { historyNameOf, tokenNameOf } from '../history-name.ts';
import { KeptState } from './kept-state.ts';
import type { CallService } from './served-call.ts';
import type { CallServerOptions } from './server-options.ts';
import { SessionHistory } from './session-history.ts';
import { StateCookies } from './state-cookies.ts';

/** The state of a session that has come to a server. */
export interface OpenedState {
  readonly kept: KeptState;
  readonly cookies: StateCookies;
  readonly history: SessionHistory;
  /** The constructor has drawn a default that another server would draw differently. */
  readonly hasRandomDefaults: boolean;
  /** Its client keeps the whole cookie that it has brought, so even the first one from here may be a change. */
  readonly keepsWhole?: boolean;
  readonly named?: NamedState | undefined;
}

/** The state of a named session. */
export interface NamedState {
  readonly id: string;
  readonly kept: KeptState;
  /** False for a new session. */
  readonly isStored: boolean;
  /** The next server would not restore the same state from the store, or a key rotation needs it sealed again. */
  readonly isOutdated: boolean;
}

/** By field, the first default that a service has drawn; undefined once it has drawn another. */
const usualDefaults = new WeakMap<CallService, Map<string, string | undefined>>();

/**
 * @param newState the service's
 * @throws Error if the constructor or the migration does, or makes what cannot be kept
 */
export function openState(
  { host, service, digest, sealing }: CallServerOptions,
  newState: () => object,
  { token, maxAgeMs = Infinity, history: name, joins, name: id }: Open,
  cookie: Uint8Array | undefined,
): OpenedState | CookieRefusal {
  if (sealing === undefined) throw new TypeError("a service with a state needs the option 'sealing'");
  const cookies = new StateCookies(sealing, host, id);
  const limitMs = token === true && id === undefined ? Math.min(maxAgeMs, sealing.maxTokenAgeMs) : Infinity;
  const opened = cookie === undefined ? [] : cookies.open(cookie, limitMs);
  if (typeof opened === 'string') return opened;
  const kept = new KeptState(newState, opened, service.outsideState, service.migrate, service.maxStateBytes);
  const isVersion2Token = token === true && cookie !== undefined && historyNameOf(cookie) === undefined;
  let history;
  if (isVersion2Token) history = SessionHistory.fromToken(digest, tokenNameOf(cookie), opened);
  else if (kept.historyLine === undefined) history = SessionHistory.begin(digest, host);
  else history = SessionHistory.continue(digest, host, kept.historyLine, name);
  const keepsWhole = joins === true && history.line === kept.historyLine;
  if (keepsWhole) kept.joinTo(opened);
  const hasRandomDefaults = areRandom(service, kept);
  if (id === undefined) return { kept, cookies, history, keepsWhole, hasRandomDefaults };
  const isStored = cookie !== undefined;
  const isOutdated = isStored && (!cookies.hasCurrentKey || kept.number !== kept.sentNumber);
  // No step starts and no answer leaves before its holder has stored the defaults, so they need no handover.
  return { kept, cookies, history, hasRandomDefaults: false, named: { id, kept, isStored, isOutdated } };
}

/** Of the first session that draws a default, nobody can tell. */
function areRandom(service: CallService, { drawn, fields }: KeptState): boolean {
  if (drawn.length === 0) return false;
  const usual = usualDefaults.get(service) ?? new Map<string, string | undefined>();
  usualDefaults.set(service, usual);
  let isAnyRandom = false;
  for (const name of drawn) {
    const text = fields.get(name);
    if (usual.get(name) === text) continue;
    usual.set(name, usual.has(name) ? undefined : text);
    isAnyRandom = true;
  }
  return isAnyRandom;
}
