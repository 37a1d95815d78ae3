// Runs the public API of the library in virtual time, on a virtual network.
import { realNextTurn, switchTo } from './node-stand-ins.ts';
import type { RunningProcess } from './node-stand-ins.ts';
import timers from 'node:timers';
import type { Association, AssociationHandler, Timer, TransportPort } from '@rserpool/pool-engine';
import { setTimeout as libraryTimer } from '@rserpool/runtime';
import { NodeHost, TcpTransport } from '@rserpool/transport';
import { VirtualClock, VirtualNetwork, VirtualTransport } from '@rserpool/virtual-network';
import type { RandomStream, VirtualNode } from '@rserpool/virtual-network';

/**
 * A process with one event loop. An event takes no time on the world's clock, so a computation moves the process's own clock ahead. The
 * process then gets no event, and what it has sent since does not leave, until the world has caught up.
 */
export class VirtualProcess implements RunningProcess {
  readonly address: string;
  readonly port: TransportPort;
  readonly random: RandomStream;
  busyMs = 0;
  clockSkewMs = 0;
  readonly #clock: VirtualClock;
  readonly #node: VirtualNode;
  readonly #onEvent: () => void;
  /** What it has done to its connections while it was ahead, oldest first. */
  readonly #delayed: (() => void)[] = [];
  readonly #deathListeners = new Set<() => void>();
  #busyUntilMs = 0;
  #resumption: Timer | undefined;

  /** @param onEvent called before each of its events */
  constructor(node: VirtualNode, port: TransportPort, onEvent: () => void) {
    this.address = node.address;
    this.#clock = node.network.clock;
    this.#node = node;
    this.#onEvent = onEvent;
    this.random = this.#clock.randomStream(node.address);
    this.port = {
      connect: (remote, handler) => this.#delaying(port.connect(remote, this.#entering(handler))),
      listen: (local, accept) =>
        port.listen(local, (association) => {
          onEvent();
          return this.#entering(accept(this.#delaying(association)));
        }),
    };
  }

  get nowMs(): number {
    return Math.max(this.#clock.nowMs, this.#busyUntilMs);
  }

  setTimer(delayMs: number, onExpiry: () => void): Timer {
    const act = (): void => {
      this.#onEvent();
      onExpiry();
    };
    return this.#clock.setTimer(this.#aheadMs + delayMs, act, this.#node);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.setTimer(delayMs, resolve));
  }

  /** Blocks the event loop. */
  compute(durationMs: number): void {
    this.busyMs += durationMs;
    this.#busyUntilMs = this.nowMs + durationMs;
    this.#node.suspend();
    this.#resumption?.cancel();
    this.#resumption = this.#clock.setTimer(this.#aheadMs, () => this.#node.resume());
  }

  get isDead(): boolean {
    return !this.#node.alive;
  }

  /** Its connections are reset, and none of its timers fires. */
  kill(): void {
    this.#node.die(false);
    for (const listener of [...this.#deathListeners]) listener();
  }

  /** @returns a function that removes the listener */
  onDeath(listener: () => void): () => void {
    this.#deathListeners.add(listener);
    return () => this.#deathListeners.delete(listener);
  }

  freeze(durationMs: number, onThaw: () => void): void {
    this.#node.suspend();
    this.#clock.setTimer(durationMs, () => {
      this.#node.resume();
      onThaw();
    });
  }

  get #aheadMs(): number {
    return this.nowMs - this.#clock.nowMs;
  }

  #entering(handler: AssociationHandler): AssociationHandler {
    const enter = (): AssociationHandler => {
      this.#onEvent();
      return handler;
    };
    return {
      onUp: () => enter().onUp(),
      onMessage: (message) => enter().onMessage(message),
      onWritable: () => enter().onWritable(),
      onDown: (...end) => enter().onDown(...end),
    };
  }

  #delaying(association: Association): Association {
    const inTime = <Result>(act: () => Result): Result | undefined => {
      if (this.#aheadMs === 0 && this.#delayed.length === 0) return act();
      this.#delayed.push(act);
      this.#clock.setTimer(this.#aheadMs, () => this.#delayed.shift()?.());
      return undefined;
    };
    const send = association.send.bind(association);
    const close = association.close.bind(association);
    const abort = association.abort.bind(association);
    association.send = (message) => inTime(() => send(message)) ?? true;
    association.close = () => inTime(close);
    association.abort = () => inTime(abort);
    return association;
  }
}

/** The processes of a world. Only one world can run at a time. */
export class VirtualProcesses {
  readonly clock: VirtualClock;
  readonly #network: VirtualNetwork;
  readonly #transport = new VirtualTransport();
  readonly #pageIds: RandomStream;
  #count = 0;
  /** The process of the last event. The promises that the event has settled belong to it too. */
  #running: VirtualProcess | undefined;
  #mayHaveSettled = false;

  constructor(seed: number) {
    if (libraryTimer !== timers.setTimeout)
      throw new Error('The library has taken the real timers. Load node-stand-ins.ts before it.');
    this.clock = new VirtualClock(seed);
    this.#pageIds = this.clock.randomStream('page ids');
    this.#network = new VirtualNetwork(this.clock, { delay: { minMs: 0.1, maxMs: 0.5 } });
  }

  /** A new process, which does nothing until one of its timers fires. */
  spawn(): VirtualProcess {
    const count = ++this.#count;
    const node = this.#network.node(`10.0.${count >> 8}.${count & 255}`);
    const process: VirtualProcess = new VirtualProcess(node, this.#transport.port(node), () => {
      this.#running = process;
      this.#mayHaveSettled = true;
      switchTo(process);
    });
    return process;
  }

  /** Runs `main` in a new process. Rejects if it does, or takes over a minute. */
  async start<Result>(main: (process: VirtualProcess) => Promise<Result>): Promise<Result> {
    const process = this.spawn();
    const results: Promise<Result>[] = [];
    process.setTimer(0, () => {
      const result = main(process);
      const onEnd = (): void => void results.push(result);
      result.then(onEnd, onEnd);
    });
    await this.runUntil(() => results.length > 0, 60_000);
    return (
      results[0] ?? Promise.reject(new Error(`The process at ${process.address} did not start in time.`))
    );
  }

  /** Promises settle after each event. @returns whether the condition held within `limitMs` */
  async runUntil(holds: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.clock.nowMs + limitMs;
    const restore = this.#replaceHostAndTransport();
    try {
      while (!holds()) {
        this.#mayHaveSettled = false;
        if (!this.clock.runUntil(() => this.#mayHaveSettled, endMs - this.clock.nowMs)) return false;
        await realNextTurn();
      }
      return true;
    } finally {
      switchTo(undefined);
      restore();
    }
  }

  /** The host's timers share their state with all hosts of a process, so they cannot simply use virtual timers of Node. */
  #replaceHostAndTransport(): () => void {
    const running = (): VirtualProcess => {
      if (this.#running === undefined) throw new Error('The library was used outside of a virtual process.');
      return this.#running;
    };
    const host: Partial<NodeHost> = {
      // As on a real host, a timer with a delay expires a little late.
      setTimer: (delayMs, onExpiry) =>
        running().setTimer(delayMs <= 0 ? 0 : Math.min(Math.ceil(delayMs) + 1, 2 ** 31), onExpiry),
      randomUint32: () => running().random.nextUint32(),
    };
    const transport: TransportPort = {
      connect: (remote, handler) => running().port.connect(remote, handler),
      listen: (local, accept) => running().port.listen(local, accept),
    };
    const restorers = [
      replaceMethods(NodeHost.prototype, host),
      replaceMethods(TcpTransport.prototype, transport),
      replaceMethods(Math, { random: () => running().random.nextBetween(0, 1) }),
      // A page draws its ids here. Their lengths reach its timers, through the size of each request.
      replaceMethods(crypto, {
        getRandomValues: (numbers: Uint32Array) => {
          numbers.set(numbers.map(() => this.#pageIds.nextUint32()));
          return numbers;
        },
      }),
    ];
    return () => restorers.forEach((restore) => restore());
  }
}

/** @returns a function that puts the old methods back */
function replaceMethods(owner: object, methods: object): () => void {
  const old = Object.keys(methods).map((name) => [name, Reflect.get(owner, name)] as const);
  Object.assign(owner, methods);
  return () => Object.assign(owner, Object.fromEntries(old));
}
