import { Draw } from '@rserpool/testkit';
import { RandomStream } from '@rserpool/virtual-network';
import { isCalm } from './calm-load.ts';
import { callsPerSecondOf } from './planned-calls.ts';
import { concurrencyOf, leadTimeMsOf, resourcesOf, stepsOf } from './shape.ts';
import type { Api, Distribution, Method, Phase, Resource, Shape } from './shape.ts';
import { actualMeanMs } from './work-times.ts';

/** Larger worlds take too long. */
const maxCalls = 40_000;
/** In smaller ones, chance would decide the goodput. */
const minAnswersInOverload = 300;
/** A call's own work takes at most this share of its timeout, so each call could succeed. */
const maxWorkShare = 0.4;
/** No single handler blocks for longer. */
const maxComputeMs = 500;
/** Fewer calls of a method without a queue run at once than the default `maxConcurrentCalls`. */
const maxWaitingCalls = 400;
const calmShares = [0.9, 0.8, 0.7, 0.6, 0.5, 0.4, 0.3, 0.2];

type Basics = Pick<Shape, 'servers' | 'timeoutMs' | 'timeoutBy' | 'factor'> & {
  readonly apiKind: Api['kind'];
};

/** Draws until a shape is of a useful size, and has a calm load. The API comes first, so that this favours none. */
export function drawShape(seed: number): Shape {
  const draw = new Draw(new RandomStream(seed, 'shape'));
  const apiKind = draw.chance(0.75) ? 'calls' : draw.chance(0.75) ? 'messages' : 'session-per-message';
  // Most shapes with work of a millisecond have too many calls, so chance alone would hardly ever yield one.
  const maxMeanMs = seed % 16 === 0 ? 2 : Infinity;
  for (;;) {
    const shape = drawCandidate(draw, apiKind);
    const shares = calmShares.slice(draw.oneOf(0, 1, 2, 2, 4));
    if (!hasUsefulSize(shape) || (shape.methods[0]?.meanMs ?? 0) > maxMeanMs) continue;
    const calmShare = shares.find((share) => isCalm(draw, { ...shape, calmShare: share }));
    if (calmShare !== undefined) return { ...shape, calmShare };
  }
}

function drawCandidate(draw: Draw, apiKind: Api['kind']): Shape {
  const isRpc = apiKind === 'calls';
  const timeoutBy = isRpc
    ? draw.oneOf('default', 'default', 'client', 'client', 'call', 'call', 'signal')
    : draw.oneOf('default', 'call', 'call', 'call');
  const defaultTimeoutMs = isRpc ? 10_000 : 30_000;
  const basics: Basics = {
    apiKind,
    servers: draw.oneOf(1, 1, 2, 2, 2, 3, 4, 8),
    timeoutBy,
    timeoutMs: timeoutBy === 'default' ? defaultTimeoutMs : draw.oneOf(500, 1_000, 3_000, 3_000, 10_000),
    factor: draw.oneOf(1.5, 2, 3, 3, 3, 3, 5, 10),
  };
  const queuing = drawQueuingMethods(draw, basics);
  const methods = [...queuing, ...drawOtherMethods(draw, basics, queuing)];
  const usesCache = resourcesOf(methods).some((each) => each.kind === 'event-loop' && each.after === 'cache');
  const phases = drawPhases(draw, basics, methods);
  // A server cannot know what its handlers cost before the first has run.
  const mayPause = usesCache && basics.timeoutMs >= 10_000 && phases[0]?.kind === 'calm';
  return {
    ...basics,
    api: drawApi(draw, basics, methods),
    clients: draw.oneOf(1, 1, 2, 4, 20),
    methods,
    calmShare: 0.7,
    burstSize: draw.oneOf(1, 1, 1, 1, 5, 20),
    wavePeriodMs: draw.oneOf(0, 0, 0, 1_000, 8_000),
    cachePauseMs: mayPause ? draw.oneOf(0, 3_000) : 0,
    phases,
  };
}

function drawApi(draw: Draw, { apiKind, servers }: Basics, methods: readonly Method[]): Api {
  if (apiKind === 'calls')
    return { kind: apiKind, service: draw.oneOf('object', 'object', 'object', 'class') };
  if (apiKind === 'session-per-message') return { kind: apiKind };
  // A session has one request in work at a time, so fewer sessions could not keep the resources busy.
  const busySessions = methods.map(({ resource, meanMs }) =>
    resource === undefined
      ? servers
      : concurrencyOf(resource, servers) * (1 + leadTimeMsOf(resource) / meanMs),
  );
  const concurrency = Math.ceil(Math.max(servers, ...busySessions));
  return {
    kind: apiKind,
    sessionsPerMethod: Math.max(2 * concurrency, Math.min(500, concurrency * draw.oneOf(2, 5, 10, 20))),
  };
}

/** The methods of the overloaded resource, and those of further databases. */
function drawQueuingMethods(draw: Draw, basics: Basics): Method[] {
  const drawDatabase = (): Resource => ({
    kind: 'database',
    connections: draw.oneOf(1, 2, 5, 5, 10, 20, 50),
    isShared: basics.servers > 1 && draw.chance(0.4),
  });
  const first: Resource = draw.chance(0.15)
    ? { kind: 'event-loop', after: draw.oneOf('nothing', 'cache', 'cache', 'timer') }
    : drawDatabase();
  // The server of a new session cannot tell what it will be asked, so it can spare none.
  const furtherCount = basics.apiKind === 'session-per-message' ? 0 : draw.oneOf(0, 0, 0, 0, 1, 1, 2);
  return [first, ...Array.from({ length: furtherCount }, drawDatabase)].flatMap((resource, index) => {
    const surges = index === 0 || (first.kind === 'database' && draw.chance(0.4));
    return drawMethodsOf(draw, basics, resource).map((method, number) => ({
      ...method,
      name: `${'abc'.charAt(index)}${number}`,
      surges,
    }));
  });
}

function drawMethodsOf(draw: Draw, basics: Basics, resource: Resource): Omit<Method, 'name' | 'surges'>[] {
  const isRpc = basics.apiKind === 'calls';
  const isDatabase = resource.kind === 'database';
  const count = isRpc ? draw.oneOf(1, 1, 2, 3, 10, 10, 30) : 1;
  const drawForm = (): Method['form'] =>
    isRpc ? draw.oneOf('call', 'call', 'call', 'stream', 'steps') : 'call';
  const commonForm = draw.chance(0.8) ? drawForm() : undefined;
  const commonMs = isDatabase
    ? draw.oneOf(1, 5, 20, 50, 100, 100, 200, 500, 1_000, 2_000)
    : draw.oneOf(2, 5, 20, 20, 100);
  const hasEqualTimes = draw.chance(0.6);
  const distribution = draw.oneOf<Distribution>('constant', 'exponential', 'heavy-tailed');
  const weights = Array.from({ length: count }, () => draw.oneOf(1, 1, 1, 5));
  const totalWeight = weights.reduce<number>((sum, weight) => sum + weight, 0);
  return weights.map((weight) => {
    const form = commonForm ?? drawForm();
    const steps = stepsOf({ form });
    const maxMs = Math.min(isDatabase ? Infinity : maxComputeMs, (maxWorkShare * basics.timeoutMs) / steps);
    const meanMs = Math.min(Math.floor(maxMs / 2), commonMs * (hasEqualTimes ? 1 : draw.oneOf(0.2, 1, 1, 4)));
    const times = { meanMs, maxMs, distribution };
    const capacityPerSecond =
      (1_000 * concurrencyOf(resource, basics.servers)) / (steps * actualMeanMs(times));
    return { form, resource, ...times, callsPerSecond: (capacityPerSecond * weight) / totalWeight };
  });
}

/** Methods that never queue, and that an overload of others must not touch. */
function drawOtherMethods(
  draw: Draw,
  { apiKind, timeoutMs, factor }: Basics,
  queuing: readonly Method[],
): Method[] {
  // No computation can be interrupted, so one can delay the start of a call, and another one its end.
  const computingMs = queuing.map(({ resource, maxMs }) => (resource?.kind === 'event-loop' ? maxMs : 0));
  const usableMs = timeoutMs - 2 * Math.max(...computingMs);
  const quick = { name: 'quick', form: 'call', meanMs: 1, maxMs: 1, distribution: 'constant' } as const;
  const slow = {
    meanMs: 0.5 * usableMs,
    maxMs: 0.8 * usableMs,
    distribution: draw.oneOf<Distribution>('constant', 'exponential'),
  };
  const waiting = { distribution: 'exponential', meanMs: 15_000, maxMs: 25_000 } as const;
  const candidates = {
    calls: [
      quick,
      { name: 'modelAnswer', form: draw.oneOf('call', 'stream'), ...slow },
      { name: 'longPoll', form: 'call', ...waiting, timeoutMs: 30_000 },
      {
        name: 'subscription',
        form: 'stream',
        ...waiting,
        meanMs: 60_000,
        maxMs: 120_000,
        timeoutMs: Infinity,
      },
    ] as const,
    messages: [quick],
    'session-per-message': [],
  }[apiKind];
  return [...candidates]
    .filter(() => draw.chance(0.35))
    .map((method) => {
      const surges = draw.chance(0.3);
      const highestPerSecond = (1_000 * maxWaitingCalls) / method.meanMs / (surges ? 2 * factor : 1);
      const rate = draw.oneOf(1, 5, 30);
      // Quiet subscriptions are bounded only by `maxStreams`.
      const callsPerSecond =
        method.name === 'subscription' && !surges ? rate : Math.min(rate, highestPerSecond);
      return { ...method, resource: undefined, callsPerSecond, surges };
    });
}

/**
 * A server learns of a queue only from handlers that have waited in it, and cannot take back what it has admitted until then. That
 * backlog grows with the factor, the timeout and the time of a call. An overload lasts long enough to make up for it.
 */
function drawPhases(
  draw: Draw,
  { timeoutMs, timeoutBy, factor }: Basics,
  methods: readonly Method[],
): Phase[] {
  const queuing = methods.filter(({ resource }) => resource !== undefined);
  const slowestMs = Math.max(...queuing.map((method) => method.meanMs * stepsOf(method)));
  // A server learns of a signal's time only when the first caller leaves. By then it has admitted work for `factor` timeouts.
  const timeouts = (timeoutBy === 'signal' ? 8 : 2) * Math.max(3, factor);
  const leastMs = Math.max(timeouts * Math.min(timeoutMs, 10_000), 15 * factor * slowestMs);
  const overloadMs = Math.ceil(Math.max(leastMs, draw.oneOf(8_000, 30_000, 30_000, 90_000)) / 1_000) * 1_000;
  const episode = [
    ['overload', overloadMs],
    ['recovery', draw.oneOf(10_000, 25_000)],
  ] as const;
  const lengths = [
    ...(draw.chance(0.85) ? [['calm', draw.oneOf(5_000, 15_000, 60_000)] as const] : []),
    ...episode,
    ...(draw.chance(0.15) ? episode : []),
  ];
  let untilMs = 0;
  return lengths.map(([kind, lengthMs]) => ({ kind, fromMs: untilMs, untilMs: (untilMs += lengthMs) }));
}

function hasUsefulSize(shape: Shape): boolean {
  const callsIn = (phase: Phase, methods: readonly Method[]): number =>
    (methods.reduce((sum, method) => sum + callsPerSecondOf(shape, method, phase), 0) *
      (phase.untilMs - phase.fromMs)) /
    1_000;
  const calls = shape.phases.reduce((sum, phase) => sum + callsIn(phase, shape.methods), 0);
  const overload = shape.phases.find(({ kind }) => kind === 'overload');
  const answers = resourcesOf(shape.methods).map((resource) => {
    const surging = shape.methods.filter((method) => method.resource === resource && method.surges);
    return overload === undefined || surging.length === 0
      ? Infinity
      : callsIn(overload, surging) / shape.factor;
  });
  return calls <= maxCalls && Math.min(...answers) >= minAnswersInOverload * Math.sqrt(shape.burstSize);
}
