import type { Draw } from '@rserpool/testkit';
import { stepsOf } from './shape.ts';
import type { Method, Phase, Shape } from './shape.ts';
import { drawWorkMs } from './work-times.ts';

export interface PlannedCall {
  readonly atMs: number;
  readonly method: Method;
  readonly client: number;
  /** Among the sessions of its method, if requests share sessions. */
  readonly session: number;
  /** One time for each step. */
  readonly workMs: readonly number[];
}

/** How far a wave rises and falls, as a share of the load above the capacity. */
const waveHeight = 0.8;

/** The mean rate of a method in a phase. */
export function callsPerSecondOf({ factor, calmShare }: Shape, method: Method, { kind }: Phase): number {
  const isSurging = kind === 'overload' && method.surges;
  return method.callsPerSecond * (isSurging ? factor : method.resource === undefined ? 1 : calmShare);
}

/** Poisson arrivals. In waves, they are drawn at the highest rate and then thinned. */
function drawArrivalsMs(draw: Draw, shape: Shape, method: Method, phase: Phase): number[] {
  const { factor, wavePeriodMs } = shape;
  const hasWaves = wavePeriodMs > 0 && phase.kind === 'overload' && method.surges;
  const swing = hasWaves ? (waveHeight * (factor - 1)) / factor : 0;
  const burstSize = method.surges ? shape.burstSize : 1;
  const gapMs = (1_000 * burstSize) / (callsPerSecondOf(shape, method, phase) * (1 + swing));
  const arrivalsMs: number[] = [];
  for (let atMs = phase.fromMs; (atMs += draw.exponential(gapMs)) < phase.untilMs;) {
    const isTrough = hasWaves && (atMs - phase.fromMs) % wavePeriodMs > wavePeriodMs / 2;
    if (isTrough && !draw.chance((1 - swing) / (1 + swing))) continue;
    for (let count = 0; count < burstSize; count++) arrivalsMs.push(atMs);
  }
  return arrivalsMs;
}

/** Everything random is drawn in advance, so that a change in the library does not change the load. @returns the calls, in order */
export function drawCalls(draw: Draw, shape: Shape): PlannedCall[] {
  const { api, clients, methods, phases } = shape;
  const calls = methods.flatMap((method) =>
    phases
      .flatMap((phase) => drawArrivalsMs(draw, shape, method, phase))
      .map((atMs, index): PlannedCall => {
        const session = api.kind === 'messages' ? index % api.sessionsPerMethod : 0;
        const client = api.kind === 'messages' ? session % clients : draw.integer(0, clients - 1);
        const workMs = Array.from({ length: stepsOf(method) }, () => drawWorkMs(draw, method));
        return { atMs, method, client, session, workMs };
      }),
  );
  return calls.sort((one, other) => one.atMs - other.atMs);
}

export function totalWorkMs({ workMs }: PlannedCall): number {
  return workMs.reduce((sumMs, ms) => sumMs + ms);
}
