// The shape of a service and of its load.

export type Distribution = 'constant' | 'exponential' | 'heavy-tailed';

/** What has a capacity. */
export type Resource =
  /** A queue with a few connections, whose waiting queries cannot be cancelled. Each server has its own, unless it is shared. */
  | { readonly kind: 'database'; readonly connections: number; readonly isShared: boolean }
  /** Handlers compute: at once, after a wait on a connection that they share, or after a wait of their own. */
  | { readonly kind: 'event-loop'; readonly after: 'nothing' | 'cache' | 'timer' };

export interface Method {
  readonly name: string;
  /** A stream works before its first item. A call with steps works in each of them. */
  readonly form: 'call' | 'stream' | 'steps';
  /** Undefined: the method only waits, and never queues. */
  readonly resource: Resource | undefined;
  /** The time of one query, computation or wait. Longer times than `maxMs` are cut to it. */
  readonly meanMs: number;
  readonly maxMs: number;
  readonly distribution: Distribution;
  /** The rate at which it would use its part of the resource fully; without a resource, its rate outside the overload. */
  readonly callsPerSecond: number;
  /** Whether its rate rises in the overload. */
  readonly surges: boolean;
  /** Replaces the shape's timeout. Infinity: the call has none. */
  readonly timeoutMs?: number;
}

export type Api =
  /** With a class, each call has a new session. */
  | { readonly kind: 'calls'; readonly service: 'object' | 'class' }
  /** Requests take turns on the sessions of their method. */
  | { readonly kind: 'messages'; readonly sessionsPerMethod: number }
  | { readonly kind: 'session-per-message' };

export interface Phase {
  /** `recovery` is the calm time after an overload. */
  readonly kind: 'calm' | 'overload' | 'recovery';
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface Shape {
  readonly api: Api;
  readonly servers: number;
  readonly clients: number;
  readonly methods: readonly Method[];
  readonly timeoutMs: number;
  /** Where callers set it: nowhere, at `connect`, at the call, or as a signal, which servers cannot read. */
  readonly timeoutBy: 'default' | 'client' | 'call' | 'signal';
  /** The load in an overload and outside of it, as multiples of the capacity. */
  readonly factor: number;
  readonly calmShare: number;
  /** So many calls arrive at once. */
  readonly burstSize: number;
  /** If above 0, the overload swings around its factor with this period, and always stays above the capacity. */
  readonly wavePeriodMs: number;
  /** The cache answers nothing for this time at the start of the first overload. */
  readonly cachePauseMs: number;
  readonly phases: readonly Phase[];
}

export const stepsPerCall = 3;

export function stepsOf({ form }: Pick<Method, 'form'>): number {
  return form === 'steps' ? stepsPerCall : 1;
}

/** How long a handler waits by itself before it uses the resource. */
export function leadTimeMsOf(resource: Resource | undefined): number {
  return resource?.kind === 'event-loop' && resource.after === 'timer' ? 50 : 0;
}

/** How many queries or computations the whole pool can do at once. */
export function concurrencyOf(resource: Resource, servers: number): number {
  if (resource.kind === 'event-loop') return servers;
  return resource.connections * (resource.isShared ? 1 : servers);
}

export function resourcesOf(methods: readonly Method[]): Resource[] {
  return [...new Set(methods.flatMap(({ resource }) => resource ?? []))];
}

function resourceText(resource: Resource, methods: readonly Method[]): string {
  const own = methods.filter((method) => method.resource === resource);
  const list = (values: readonly (string | number)[]): string => [...new Set(values)].join('/');
  const name =
    resource.kind === 'event-loop'
      ? `computing after ${resource.after}`
      : `${resource.isShared ? 'shared' : 'own'} database of ${resource.connections}`;
  const times = `${list(own.map(({ meanMs }) => meanMs))} ms ${list(own.map((each) => each.distribution))}`;
  const role = own.some(({ surges }) => surges) ? 'overloaded' : 'unrelated';
  return `${role} ${name} (${own.length} ${list(own.map(({ form }) => form))}, ${times})`;
}

function apiText(api: Api): string {
  if (api.kind === 'calls') return `calls to ${api.service}`;
  return api.kind === 'messages'
    ? `messages in ${api.sessionsPerMethod} sessions`
    : 'messages, a session each';
}

/** One line for a person. */
export function shapeText(shape: Shape): string {
  const { methods, phases, burstSize, wavePeriodMs, cachePauseMs } = shape;
  const others = methods.filter(({ resource }) => resource === undefined);
  return [
    `${apiText(shape.api)}, ${shape.servers} servers, ${shape.clients} clients`,
    ...resourcesOf(methods).map((resource) => resourceText(resource, methods)),
    ...others.map(({ name, surges }) => `${surges ? 'surging ' : ''}${name}`),
    `timeout ${shape.timeoutMs} ms by ${shape.timeoutBy}`,
    `load ${shape.calmShare} and factor ${shape.factor}`,
    ...(burstSize > 1 ? [`bursts of ${burstSize}`] : []),
    ...(wavePeriodMs > 0 ? [`waves of ${wavePeriodMs} ms`] : []),
    ...(cachePauseMs > 0 ? [`the cache pauses for ${cachePauseMs} ms`] : []),
    phases.map(({ kind, untilMs }) => `${kind} until ${untilMs / 1_000} s`).join(', '),
  ].join('; ');
}
