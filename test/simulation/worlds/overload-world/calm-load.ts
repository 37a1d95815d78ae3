import type { Draw } from '@rserpool/testkit';
import { drawCalls } from './planned-calls.ts';
import { QueryQueue } from './query-queue.ts';
import { leadTimeMsOf, resourcesOf } from './shape.ts';
import type { Resource, Shape } from './shape.ts';

/** The reference must answer within this share of the timeout. The rest allows for the chance of the real run. */
const timeoutShare = 0.6;
/** An event loop's backlog must also stay well below the silence that clients bear. */
const maxLoopBacklogMs = 1_500;
/** The reference runs so many times as long as the calm phases. */
const lengthFactor = 3;

/**
 * Whether the shape's calm load is below its capacity in the sense that matters: calls finish well in time without any admission control.
 * Random arrivals can overrun a small database with long queries even at half of its capacity, and no algorithm could then answer them all.
 * The reference is a plain queue for each resource, with a random choice of the server.
 */
export function isCalm(draw: Draw, shape: Shape): boolean {
  const calmPhases = shape.phases.filter(({ kind }) => kind !== 'overload');
  const calmMs = calmPhases.reduce((sumMs, { fromMs, untilMs }) => sumMs + untilMs - fromMs, 0);
  const phases = [{ kind: 'calm', fromMs: 0, untilMs: lengthFactor * calmMs }] as const;
  const queuesOf = new Map(resourcesOf(shape.methods).map((each) => [each, newQueues(each, shape.servers)]));
  const sessionFreeAtMs = new Map<string, number>();
  return drawCalls(draw, { ...shape, phases }).every(({ atMs, method, session, workMs }) => {
    const { resource } = method;
    const queue = resource && draw.pick(queuesOf.get(resource) ?? []);
    if (queue === undefined) return true;
    // Each step would wait in the queue, and a request also behind the earlier ones of its session.
    const queuedMs = Math.max(...workMs.map((ms) => queue.add(atMs, ms) - atMs - ms));
    const ownMs = workMs.reduce((sumMs, ms) => sumMs + leadTimeMsOf(resource) + queuedMs + ms, 0);
    const sessionName = `${method.name} ${session}`;
    const endMs = Math.max(atMs, sessionFreeAtMs.get(sessionName) ?? 0) + ownMs;
    if (shape.api.kind === 'messages') sessionFreeAtMs.set(sessionName, endMs);
    const limitMs = resource?.kind === 'event-loop' ? maxLoopBacklogMs : Infinity;
    return endMs - atMs <= Math.min(limitMs, timeoutShare * shape.timeoutMs);
  });
}

function newQueues(resource: Resource, servers: number): QueryQueue[] {
  const isDatabase = resource.kind === 'database';
  const length = isDatabase && resource.isShared ? 1 : servers;
  return Array.from({ length }, () => new QueryQueue(isDatabase ? resource.connections : 1));
}
