import { defaultTimers, poolElementDefaults } from '@rserpool/pool-engine';
import type { PolicyModule } from '@rserpool/services/calcapp';
import type { PolicyName } from '@rserpool/wire';
import type { Capacities } from './capacities.ts';

/** What is simulated. A calculation is the unit of work, of no particular kind. */
export interface Scenario {
  /** A built-in policy or a custom one: its module for `simulate`, the path of its file for experiments, perhaps with parameters: `./mine.mjs:choices=2`. */
  readonly policy: Exclude<PolicyName, 'other'> | ProxyRule | PolicyModule | PolicyFile;
  /** Share of the load, or of the weight, that a millisecond of distance counts for; for policies that end in `-dpf`. */
  readonly loadPerDistanceMs: number;
  /** Registrars round distances to this. */
  readonly distanceStepMs: number;
  /** Least time between two load reports of an element. */
  readonly loadReportIntervalMs: number;
  /** How long a user selects from a registrar's answer without asking again. */
  readonly staleCacheMs: number;
  /** Pool elements of each LAN. The LANs are a chain. */
  readonly elements: readonly number[];
  /** Pool users of each LAN. */
  readonly users: readonly number[];
  /** Share of the pool's capacity that the requests ask for. */
  readonly targetUtilization: number;
  /** Mean work of a request. */
  readonly calculationsPerRequest: number;
  readonly requestSizes: 'exponential' | 'constant';
  /** Work that an element does in a second, shared equally by its requests; the mean if elements differ. */
  readonly calculationsPerSecond: number;
  readonly capacities: Capacities;
  /** An element with this many requests rejects further ones; also what its load is relative to. Fast elements take more, slow ones fewer. */
  readonly maxRequests: number;
  /** Share of the requests that elements reject although they have room. */
  readonly rejectedRequests: number;
  /** One way, between two processes of a LAN. */
  readonly lanDelayMs: number;
  /** One way, between two neighbouring LANs. */
  readonly wanDelayMs: number;
  /** Mean time for which an element runs before it is replaced by a new one; exponentially distributed. */
  readonly meanUptimeMs: number;
  /** Share of elements that hand their sessions over and deregister, instead of vanishing. */
  readonly cleanShutdowns: number;
  /** An element sends a state cookie each time it has done this much work for a request. */
  readonly calculationsPerCookie: number;
  /**
   * `plain`: the papers' session, which has only the RFCs' state cookies. `commits`: the default session of `openSession`. Its element commits
   * the request at once, and its state cookies are checkpoints. A request can then give up, and counts as failed. Default `plain`.
   */
  readonly session?: 'plain' | 'commits';
  /** Registrars of each LAN, which its elements and users know. */
  readonly registrarsPerLan: number;
  /** Mean time for which a registrar runs before it vanishes; exponentially distributed. */
  readonly registrarMeanUptimeMs: number;
  /** Time until it is back, with nothing that it knew. */
  readonly registrarDowntimeMs: number;
  /** How often a registrar asks whether an element lives, and how long it waits for the answer. */
  readonly elementKeepAliveMs: number;
  readonly elementKeepAliveTimeoutMs: number;
  /** Reports of users that remove an element; as `shipped`, a registrar asks the element instead. */
  readonly reportsUntilRemoval: number;
  /** How often a user asks whether its element lives, and how long it waits for the answer. */
  readonly sessionKeepAliveMs: number;
  readonly sessionKeepAliveTimeoutMs: number;
  /** How long a user waits until an element has accepted its request. */
  readonly requestTimeoutMs: number;
  readonly events: readonly TimedEvent[];
  /** Begins with the registrars; nothing is counted in it. */
  readonly warmUpMs: number;
  readonly measuredMs: number;
  readonly profile: Profile;
  /** With the profile `shipped`: how long a transport takes to notice that a process has died, or that nobody listens where it connects to. */
  readonly failureDetectionMs: number;
  readonly mode: Mode;
  /** Recorded requests, which arrive at one proxy instead of those that users would generate. The following parameters are only for them. */
  readonly workload?: Workload;
  /** Default `shared`. */
  readonly concurrency?: Concurrency;
  /** The speeds of the first servers; further ones have the speed 1. Default: those of the recorded servers. */
  readonly speeds?: readonly number[];
  /** The requests at which a server of speed 1 reports a load of 100 %. Default: 100, or `maxRequests` if that is less. */
  readonly fullLoadRequests?: number;
  /** How the recorded servers worked. Default: `concurrency`. */
  readonly recordedConcurrency?: Concurrency;
  /** The speeds of the recorded servers, in the order of their names. Default: estimated from their requests. */
  readonly recordedSpeeds?: readonly number[];
}

/** A file of recorded requests, as `openWorkload` has found it. */
export interface Workload {
  readonly path: string;
  /** What the columns of a table are, where its header does not say it. */
  readonly columns: readonly string[];
  /** The `log_format` of nginx's log. */
  readonly logFormat?: string;
  /** What is appended later is not replayed. */
  readonly sizeBytes: number;
  /** The hash of the workload's bytes. It makes the content a part of a run's key. */
  readonly sha256: string;
  /** The time from the first arrival to the last. */
  readonly durationMs: number;
  /** How many servers the requests were measured at; 0 if the file has plain sizes. */
  readonly servers: number;
}

/**
 * How a server works on several requests. `shared`: they share one processor, or as many as `shared:4` says. `workers:4`: four are in work, and the
 * others queue. `unlimited`: all go at full speed, as when they wait for another system.
 */
export type Concurrency = 'shared' | `shared:${number}` | `workers:${number}` | 'unlimited';

/** `rserpool proxy --balance least-connections`, in a pool without or with weights. Only for a workload. */
export type ProxyRule = 'least-connections' | 'weighted-least-connections';

export const proxyRules: readonly ProxyRule[] = ['least-connections', 'weighted-least-connections'];

export function isProxyRule(policy: unknown): policy is ProxyRule {
  return proxyRules.some((rule) => rule === policy);
}

/** At run time, parameters may follow the file's name. Only the type `Study` shows that. */
export type PolicyFile = `${string}.${'js' | 'mjs' | 'cjs'}`;

/** Elements join or leave for good. Users keep their rate of requests. */
export interface TimedEvent {
  /** Since measuring began. A negative time is in the warm-up, at the earliest when the users start. */
  readonly atMs: number;
  /** `start` adds elements of the mean speed. `stop` shuts the newest ones down gracefully, and `kill` lets them vanish. */
  readonly action: 'start' | 'stop' | 'kill';
  /** How many. */
  readonly elements: number;
  /** The index of the LAN. Default: 0. */
  readonly lan?: number;
}

/**
 * `exact` sends every keep-alive and every state cookie. `fast` computes, when an element vanishes, which cookie was its last and when the first
 * keep-alive would have stayed unanswered. The results are the same, but for rounding and for work that is in progress when measuring begins and ends.
 */
export type Mode = 'exact' | 'fast';

/**
 * `paper`: as the papers' simulator. It has no connection setup, whatever has died answers nothing, and users take again the element that has
 * just failed them if the registrar says so. `shipped`: what users of this software get.
 */
export type Profile = 'paper' | 'shipped';

const never = Infinity;
/** Registrars have half of this time to meet before elements start, and these have the other half before users do. */
export const headStartsMs = 600_000;

/** The defaults of the papers' simulator. Its timers are slow: the experiments with vanishing elements set them to a second. */
export const scenarioDefaults: Scenario = {
  policy: 'least-used',
  loadPerDistanceMs: 0,
  distanceStepMs: 1,
  loadReportIntervalMs: 0,
  staleCacheMs: 0,
  elements: [10],
  users: [100],
  targetUtilization: 0.6,
  calculationsPerRequest: 1e7,
  requestSizes: 'exponential',
  calculationsPerSecond: 1e6,
  capacities: { kind: 'equal' },
  maxRequests: 100,
  rejectedRequests: 0,
  lanDelayMs: 10,
  wanDelayMs: 0,
  meanUptimeMs: never,
  cleanShutdowns: 1,
  calculationsPerCookie: 1e7,
  session: 'plain',
  registrarsPerLan: 1,
  registrarMeanUptimeMs: never,
  registrarDowntimeMs: 0,
  elementKeepAliveMs: 50_000,
  elementKeepAliveTimeoutMs: 50_000,
  reportsUntilRemoval: never,
  sessionKeepAliveMs: 50_000,
  sessionKeepAliveTimeoutMs: 50_000,
  requestTimeoutMs: 50_000,
  events: [],
  warmUpMs: 900_000,
  measuredMs: 3_600_000,
  profile: 'paper',
  failureDetectionMs: 300,
  mode: 'fast',
};

/** The defaults of registrars, elements and the calculation service's user. */
const shippedDefaults = {
  distanceStepMs: 50,
  loadReportIntervalMs: poolElementDefaults.minimumReregistrationIntervalMs,
  elementKeepAliveMs: defaultTimers.keepAliveIntervalMs,
  elementKeepAliveTimeoutMs: defaultTimers.keepAliveTimeoutMs,
  sessionKeepAliveMs: 5_000,
  sessionKeepAliveTimeoutMs: 5_000,
  requestTimeoutMs: 5_000,
} satisfies Partial<Scenario>;

/** The defaults of `rserpool proxy` and `rserpool register`, and the servers that were recorded. */
function replayDefaults({ durationMs, servers }: Workload, speeds: Scenario['speeds']): Partial<Scenario> {
  return {
    ...shippedDefaults,
    profile: 'shipped',
    policy: 'round-robin',
    elements: speeds === undefined && servers === 0 ? scenarioDefaults.elements : [speeds?.length ?? servers],
    concurrency: 'shared',
    maxRequests: 1e9,
    loadReportIntervalMs: 1_000,
    failureDetectionMs: 750, // two failed checks, half a second apart
    lanDelayMs: 0,
    measuredMs: durationMs,
  };
}

/** Fills in the defaults of the profile, or those of a replay. */
export function scenarioOf(changes: Partial<Scenario>): Scenario {
  const { workload, speeds } = changes;
  if (workload !== undefined) return { ...scenarioDefaults, ...replayDefaults(workload, speeds), ...changes };
  return { ...scenarioDefaults, ...(changes.profile === 'shipped' && shippedDefaults), ...changes };
}

export function isPolicyFile(policy: unknown): policy is PolicyFile {
  return typeof policy === 'string' && /\.[mc]?js(?:$|[:?])/.test(policy);
}

/** Whether state cookies are sent, instead of computed. A session with commits judges its losses by when checkpoints arrive. */
export function sendsCookies({ mode, session }: Scenario): boolean {
  return mode === 'exact' || session === 'commits';
}

/** Whether users send keep-alives. With commits they stand for the transport's heartbeats, which the session does not see. */
export function sendsKeepAlives({ mode, session }: Scenario): boolean {
  return mode === 'exact' && session === 'plain';
}

/** Mean time between two requests of a user, so that all of them together ask for the target utilization. */
export function requestIntervalMs(scenario: Scenario): number {
  const { elements, users, targetUtilization, calculationsPerRequest, calculationsPerSecond } = scenario;
  const capacity = sum(elements) * calculationsPerSecond * targetUtilization;
  return (1_000 * sum(users) * calculationsPerRequest) / capacity;
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
