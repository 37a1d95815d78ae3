import type { Host } from '@rserpool/pool-engine';
import { Forecast } from '../selection/forecast.ts';
import { LearnedLoad, fullLooksLimit } from './learned-load.ts';
import { Sa2c, defaultThresholds } from './sa2c.ts';
import type { Sa2cParameters, Thresholds } from './sa2c.ts';

/** What a server does at the moment. */
export interface ServerUse {
  readonly elementId: number;
  /** Calls that somebody has answered. */
  readonly talking: number;
  /** How much of the server is in use, from 0 to 1, as it said last; undefined if its policy has no load. */
  readonly load?: number | undefined;
}

export const admissionKinds = ['load', 'calls', 'sa2c', 'sa2c-as-printed', 'sa2c-forecast'] as const;

/** When new calls are refused, so that those that have begun stay good. */
export interface AdmissionOptions {
  /** A server with this many calls gets no more. Default Infinity. */
  readonly callsPerServer?: number;
  /**
   * 'load' (default) learns how much load a call causes, and fills no server above `loadLimit`. 'calls' looks only at `callsPerServer`. The others are the
   * paper's: see {@link Sa2c}.
   */
  readonly admission?: (typeof admissionKinds)[number];
  /**
   * For 'load': 1 is the capacity of a server. Default 1.1, since it counts calls that still ring, and not all of them are answered.
   */
  readonly loadLimit?: number;
  /** For the paper's: T1 to T3, rising, and below 1. Default 0.8, 0.95 and 0.98. */
  readonly thresholds?: Thresholds;
}

/**
 * Why a call is refused: no server works; all are full; the dispatcher itself has too much to do, or the paper's algorithm drew it; no port is free for its
 * streams.
 */
export type RefusalReason = 'no-server' | 'servers-full' | 'overload' | 'no-port';

/** A dispatcher that is busy for a larger part of the time refuses new calls, or it would delay the packets of all others. */
const ownLoadLimit = 0.85;

/** Decides whether a new call may begin, and at which server. */
export class AdmissionControl {
  /** Undefined unless the admission is one of the paper's. */
  readonly sa2c: Sa2c | undefined;
  readonly #host: Pick<Host, 'randomUint32'>;
  readonly #options: Required<AdmissionOptions>;
  readonly #learned = new Map<number, LearnedLoad>();
  /** How often in a row this dispatcher had too much to do. */
  #busyLooks = 0;

  /** @param parameters for simulations: a dispatcher neither drops packets nor adapts its interval */
  constructor(host: Pick<Host, 'randomUint32'>, options: AdmissionOptions, parameters: Sa2cParameters = {}) {
    this.#host = host;
    this.#options = {
      callsPerServer: Infinity,
      admission: 'load',
      loadLimit: 1.1,
      thresholds: defaultThresholds,
      ...options,
    };
    this.sa2c = sa2cOf(this.#options, parameters);
  }

  /** Call this each second, with all servers of the pool. @param own load of the dispatcher, from 0 to 1 */
  observe(servers: readonly ServerUse[], own = 0): void {
    this.#busyLooks = own > ownLoadLimit ? this.#busyLooks + 1 : 0;
    this.sa2c?.observe(
      servers.map(({ load = 0 }) => load),
      own,
    );
    if (this.#options.admission !== 'load') return;
    const elementIds = new Set(servers.map(({ elementId }) => elementId));
    for (const known of this.#learned.keys()) if (!elementIds.has(known)) this.#learned.delete(known);
    for (const { elementId, talking, load } of servers) {
      if (load === undefined) continue;
      const learned = this.#learned.get(elementId) ?? new LearnedLoad();
      this.#learned.set(elementId, learned);
      learned.observe(load, talking);
    }
  }

  /**
   * The first of these servers that may get another call, or why none may.
   * @param callsOf how many calls a server has, those that ring too
   */
  choose<Server extends { readonly elementId: number }>(
    servers: readonly Server[],
    callsOf: (elementId: number) => number,
  ): Server | RefusalReason {
    if (servers.length === 0) return 'no-server';
    const isDrawn = this.sa2c !== undefined && this.#host.randomUint32() < this.sa2c.refused * 2 ** 32;
    if (isDrawn || this.#busyLooks >= fullLooksLimit) return 'overload';
    return servers.find(({ elementId }) => this.hasRoom(elementId, callsOf(elementId))) ?? 'servers-full';
  }

  /** Whether a server with this many calls may get another one. */
  hasRoom(elementId: number, calls: number): boolean {
    const { callsPerServer, loadLimit } = this.#options;
    return calls < callsPerServer && (this.#learned.get(elementId)?.loadWith(calls + 1) ?? 0) <= loadLimit;
  }
}

function sa2cOf(
  { admission, thresholds }: Required<AdmissionOptions>,
  parameters: Sa2cParameters,
): Sa2c | undefined {
  switch (admission) {
    case 'sa2c':
      return new Sa2c('corrected', { ...parameters, thresholds });
    case 'sa2c-as-printed':
      return new Sa2c('printed', { ...parameters, thresholds });
    case 'sa2c-forecast':
      return new Sa2c('corrected', { ...parameters, thresholds, forecast: new Forecast() });
    case 'load':
    case 'calls':
      return undefined;
  }
}
