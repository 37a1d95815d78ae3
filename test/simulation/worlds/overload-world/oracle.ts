// What a pool must do under any load. A call succeeds if its caller gets the answer, before whatever timeout the call has.
import type { CallRecord } from './call-record.ts';
import { totalWorkMs } from './planned-calls.ts';
import { concurrencyOf, resourcesOf } from './shape.ts';
import type { Method, Phase, Shape } from './shape.ts';

const minGoodput = 0.8;
const minSuccessShare = 0.99;
const recoveryMs = 5_000;

export interface Run {
  readonly shape: Shape;
  readonly records: readonly CallRecord[];
  /** Each time that a client or the registrar has given a server up. No server ever dies. */
  readonly falseDeaths: readonly string[];
}

export interface Finding {
  readonly invariant: string;
  readonly text: string;
}

const isIn = ({ fromMs, untilMs }: Pick<Phase, 'fromMs' | 'untilMs'>, atMs: number): boolean =>
  atMs >= fromMs && atMs < untilMs;
const isOverloaded = ({ resource, surges }: Method): boolean => resource !== undefined && surges;
const isRefused = ({ code }: CallRecord): boolean => code === 'overloaded';
const hasFailed = ({ code }: CallRecord): boolean => code !== 'ok';
const phasesOf = ({ phases }: Shape, kind: Phase['kind']): Phase[] =>
  phases.filter((each) => each.kind === kind);

function failuresText(calls: readonly CallRecord[]): string[] {
  const failed = calls.filter(hasFailed);
  const codes = [...new Set(failed.map(({ code }) => code))];
  const counts = codes.map((code) => `${failed.filter((each) => each.code === code).length} ${code}`);
  const [fromS, untilS] = [failed[0], failed.at(-1)].map((each) => ((each?.atMs ?? 0) / 1_000).toFixed(1));
  return [`of ${calls.length} calls, ${counts.join(' and ')}, from ${fromS} to ${untilS} s`];
}

function tooManyFailures(calls: readonly CallRecord[]): string[] {
  return calls.filter(hasFailed).length > (1 - minSuccessShare) * calls.length ? failuresText(calls) : [];
}

function refusalsOrFailures(calls: readonly CallRecord[]): string[] {
  return calls.some(isRefused) ? failuresText(calls) : tooManyFailures(calls);
}

/**
 * For each overload and overloaded resource, the share of the resource's time that went into the answers which arrived meanwhile. Work
 * counts instead of calls, so that preferring cheap calls gains nothing.
 */
export function goodputsOf({ shape, records }: Run): number[] {
  return phasesOf(shape, 'overload').flatMap((phase, episode) =>
    resourcesOf(shape.methods.filter(isOverloaded)).map((resource) => {
      const answered = records.filter(
        ({ method, code, endedAtMs }) =>
          method.resource === resource && code === 'ok' && isIn(phase, endedAtMs),
      );
      const usefulMs = answered.reduce((sumMs, call) => sumMs + totalWorkMs(call), 0);
      const pausedMs = episode === 0 && resource.kind === 'event-loop' ? shape.cachePauseMs : 0;
      return usefulMs / (concurrencyOf(resource, shape.servers) * (phase.untilMs - phase.fromMs - pausedMs));
    }),
  );
}

/** Each returns a text for each time that it is broken. */
const invariants: Record<string, (run: Run) => string[]> = {
  'refused-calls-have-not-run': ({ records }) => {
    const calls = records.filter((call) => isRefused(call) && call.hasRun);
    return calls.length > 0 ? [`${calls.length} have run`] : [];
  },
  'busy-servers-are-alive': ({ falseDeaths }) =>
    falseDeaths.length > 0 ? [`${falseDeaths.length} times ${[...new Set(falseDeaths)].join(' or ')}`] : [],
  // A call that is still open when the overload begins belongs to the overload.
  'calm-load-is-served': ({ shape, records }) =>
    phasesOf(shape, 'calm').flatMap((phase) =>
      refusalsOrFailures(records.filter(({ endedAtMs }) => isIn(phase, endedAtMs))),
    ),
  'goodput-holds': (run) =>
    goodputsOf(run)
      .filter((goodput) => goodput < minGoodput)
      .map((goodput) => `${(100 * goodput).toFixed(0)} % of the capacity`),
  'pool-recovers': ({ shape, records }) =>
    phasesOf(shape, 'recovery').flatMap((phase) => {
      const isLast = phase === shape.phases.at(-1);
      const recovered = { ...phase, fromMs: phase.fromMs + recoveryMs };
      const calls = records.filter(({ method, atMs }) => isOverloaded(method) && isIn(recovered, atMs));
      return tooManyFailures(calls.filter(({ endedAtMs }) => isLast || endedAtMs < phase.untilMs));
    }),
  'other-methods-stay-free': ({ shape, records }) => {
    const groupOf = (method: Method): unknown => method.resource ?? method;
    const others = new Map(
      shape.methods.filter((each) => !isOverloaded(each)).map((each) => [groupOf(each), each]),
    );
    return [...others].flatMap(([group, { name, resource }]) =>
      refusalsOrFailures(records.filter(({ method }) => groupOf(method) === group)).map(
        (text) => `${resource === undefined ? name : 'an unrelated database'}: ${text}`,
      ),
    );
  },
  'calls-end': ({ records }) => {
    const open = records.filter(({ code }) => code === 'open');
    return open.length > 0 ? [`${open.length} are still open`] : [];
  },
};

/** These rest on a server's estimates, and some shapes miss them. */
const targets: ReadonlySet<string> = new Set(['goodput-holds', 'pool-recovers', 'other-methods-stay-free']);

/** Missed targets come last, so that a known miss cannot hide another broken invariant. */
export function findingsOf(run: Run): Finding[] {
  return Object.entries(invariants)
    .flatMap(([invariant, check]) => check(run).map((text) => ({ invariant, text })))
    .sort((one, other) => Number(targets.has(one.invariant)) - Number(targets.has(other.invariant)));
}
