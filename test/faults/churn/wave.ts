import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Subprocess } from '@rserpool/runtime/subprocess';

const attemptMs = 20_000;
/** Only ends a wave that hangs. */
const limitMs = 180_000;

/** One of the servers or clients of a wave. */
export interface Peer {
  /** No other peer has had it. */
  readonly name: string;
  /** It leaves without saying so to anybody. */
  readonly crashes: boolean;
}

/** Servers or clients that come together, work with the long-lived processes, and go. */
export class Wave {
  /** Counted from 1. */
  readonly number: number;
  readonly peers: readonly Peer[];
  readonly processes: ReadonlyMap<string, Subprocess>;
  readonly #departures: (() => unknown)[] = [];

  constructor(number: number, size: number, processes: ReadonlyMap<string, Subprocess>) {
    this.number = number;
    this.processes = processes;
    this.peers = Array.from({ length: size }, (_, index) => ({
      name: `peer-${number}-${index}`,
      crashes: index % 10 === 0,
    }));
  }

  /** Does the work for all peers at once, and repeats what fails. */
  each<T>(work: (peer: Peer, signal: AbortSignal) => Promise<T>): Promise<T[]> {
    return Promise.all(this.peers.map((peer) => retry((signal) => work(peer, signal))));
  }

  /** Repeats a request until every server of the wave has answered one. @param ask returns the name of the server */
  async reachAll(ask: (signal: AbortSignal) => Promise<string>): Promise<void> {
    const missing = new Set(this.peers.map(({ name }) => name));
    await retry(async (signal) => {
      const answers = await Promise.all(this.peers.map(() => ask(signal)));
      for (const name of answers) missing.delete(name);
      assert.equal(missing.size, 0, `no request has reached ${[...missing].join(', ')}`);
    });
  }

  /** The client stays until the wave ends. If its work fails, it closes at once, so that its reconnects do not slow the next attempt. */
  async stayAfter(client: { close(): Promise<void> }, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      await client.close();
      throw error;
    }
    this.onEnd(() => client.close());
  }

  onEnd(depart: () => unknown): void {
    this.#departures.push(depart);
  }

  async end(): Promise<void> {
    await Promise.all(this.#departures.map((depart) => Promise.resolve(depart())));
  }
}

/** @param attempt its signal also fires when it has ended, which closes its sockets */
export async function retry<T>(attempt: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const endMs = performance.now() + limitMs;
  for (;;) {
    const ended = new AbortController();
    setMaxListeners(Infinity, ended.signal);
    const timer = setTimeout(() => ended.abort(), attemptMs);
    try {
      return await attempt(ended.signal);
    } catch (error) {
      if (performance.now() > endMs) throw error;
    } finally {
      clearTimeout(timer);
      ended.abort();
    }
    await sleep(150);
  }
}
