// A transfer in virtual time over lines with a rate, a delay and a drop-tail queue. For tests and for bench/sctp.
import { createHmac } from 'node:crypto';
import { MemoryHub, SctpEndpoint } from '@rserpool/sctp';
import type { AssociationHandler, MultipathMode, SctpAssociation, SctpHost, Transit } from '@rserpool/sctp';
import { VirtualClock } from '@rserpool/virtual-network';

export interface Line {
  readonly mbitPerSecond: number;
  /** One way. */
  readonly delayMs: number;
  /** Default: a round trip. */
  readonly queueMs?: number;
  readonly loss?: number;
  /** It carries nothing from then on, for three seconds. */
  readonly cutAtMs?: number;
  readonly isBackup?: boolean;
}

export interface Scenario {
  readonly lines: readonly Line[];
  /** Two paths share the first line with an association that has one path. */
  readonly hasRival?: boolean;
  /** A message at this interval, instead of as many as possible. */
  readonly everyMs?: number;
  /** Messages count when they have come back. */
  readonly isEchoed?: boolean;
  readonly messageBytes?: number;
  /** Not measured. Default: 5 s. */
  readonly warmUpMs?: number;
  /** Default: 10 s. */
  readonly measuredMs?: number;
}

/** Those of RSerPool. */
const timing = {
  rtoInitialMs: 500,
  rtoMinMs: 200,
  rtoMaxMs: 1_000,
  sackDelayMs: 50,
  heartbeatIntervalMs: 4_000,
  pathMaxRetransmissions: 2,
  associationMaxRetransmissions: 5,
  quickFailover: true,
  tuning: 'internet',
  maxBurstPackets: 10,
} as const;
const packetBytes = 1_252;
const ipAndUdpBytes = 28;
const cutMs = 3_000;
const port = 7;

/** An association that sends numbered messages, and what arrives of them. */
export class Flow {
  readonly association: SctpAssociation;
  mbitPerSecond = 0;
  /** The longest time between two messages, and the longest that one took. */
  pauseMs = 0;
  delayMs = 0;
  readonly #host: SctpHost;
  readonly #scenario: Required<Scenario>;
  readonly #sentAtMs: number[] = [];
  #received = 0;
  #receivedAtMs = 0;

  /** @param networks the first three numbers of the addresses of each path */
  constructor(
    host: SctpHost,
    hub: MemoryHub,
    scenario: Required<Scenario>,
    networks: readonly string[],
    multipath: MultipathMode,
  ) {
    this.#host = host;
    this.#scenario = scenario;
    const handler: AssociationHandler = {
      onMessage: ({ data }) => this.#receive(data),
      onDown: (reason) => {
        throw new Error(`the association is down: ${reason}`);
      },
    };
    const accept = (peer: SctpAssociation): AssociationHandler =>
      scenario.isEchoed ? { ...handler, onMessage: (message) => void peer.send(message) } : handler;
    const open = (side: number): SctpEndpoint => {
      const link = hub.link(
        networks.map((network) => `${network}.${side}`),
        packetBytes,
      );
      const endpoint = new SctpEndpoint(host, link, { port, parameters: { ...timing, multipath }, accept });
      link.attach(port, endpoint);
      return endpoint;
    };
    const [address = ''] = open(2).localAddresses;
    const onUp = (): void => {
      for (const [index, network] of networks.entries())
        this.association.setBackup(`${network}.2`, scenario.lines[index]?.isBackup === true);
      this.#send();
    };
    this.association = open(1).connect(
      { addresses: [address], port },
      { ...handler, onUp, onWritable: () => this.#send() },
    );
  }

  /** Counts the time since the last message, which may never be followed by another. */
  notePause(): void {
    this.pauseMs = Math.max(this.pauseMs, this.#host.nowMs() - this.#receivedAtMs);
  }

  #send(): void {
    const { messageBytes, everyMs } = this.#scenario;
    do {
      const data = new Uint8Array(messageBytes);
      new DataView(data.buffer).setUint32(0, this.#sentAtMs.push(this.#host.nowMs()) - 1);
      if (!this.association.send({ data })) return;
    } while (everyMs === 0);
    this.#host.setTimer(everyMs, () => this.#send());
  }

  #receive(data: Uint8Array): void {
    const nowMs = this.#host.nowMs();
    const number = new DataView(data.buffer, data.byteOffset).getUint32(0);
    if (number !== this.#received) throw new Error(`expected message ${this.#received}, got ${number}`);
    if (nowMs > this.#scenario.warmUpMs) {
      this.mbitPerSecond += (data.length * 8) / this.#scenario.measuredMs / 1_000;
      this.delayMs = Math.max(this.delayMs, nowMs - (this.#sentAtMs[number] ?? 0));
      this.notePause();
    }
    this.#received += 1;
    this.#receivedAtMs = nowMs;
  }
}

export function transfer(
  given: Scenario,
  multipath: MultipathMode,
  seed = 1,
): { readonly flow: Flow; readonly rival: Flow | undefined } {
  const scenario = {
    hasRival: false,
    everyMs: 0,
    isEchoed: false,
    messageBytes: 32_768,
    warmUpMs: 5_000,
    measuredMs: 10_000,
    ...given,
  };
  const { lines, hasRival } = scenario;
  const clock = new VirtualClock(seed);
  const random = clock.randomStream('tags');
  const host: SctpHost = {
    nowMs: () => clock.nowMs,
    setTimer: (delayMs, onExpiry) => clock.setTimer(delayMs, onExpiry),
    randomUint32: () => random.nextUint32(),
    authenticate: (key, data) => createHmac('sha256', key).update(data).digest(),
    log: () => undefined,
  };
  const hub = new MemoryHub(host, transitOver(lines, clock));
  const networks = hasRival ? ['10.0.0', '10.0.1'] : lines.map((_, index) => `10.${index}.0`);
  const flow = new Flow(host, hub, scenario, networks, multipath);
  const rival = hasRival ? new Flow(host, hub, scenario, ['10.0.2'], 'off') : undefined;
  clock.runTo(scenario.warmUpMs + scenario.measuredMs);
  flow.notePause();
  return { flow, rival };
}

/** The destination 10.LINE.x.SIDE chooses the line and its direction. */
function transitOver(lines: readonly Line[], clock: VirtualClock): Transit {
  const random = clock.randomStream('lines');
  const directions = lines.flatMap((line) => [1, 2].map(() => ({ line, freeAtMs: 0, arrivalMs: 0 })));
  return (packet, _from, to) => {
    const { nowMs } = clock;
    const direction = directions[2 * Number(to[3]) + Number(to[7]) - 1];
    if (direction === undefined) return [];
    const { mbitPerSecond, delayMs, queueMs = 2 * delayMs, loss = 0, cutAtMs = Infinity } = direction.line;
    if (nowMs > cutAtMs && nowMs < cutAtMs + cutMs) return [];
    if (direction.freeAtMs - nowMs > queueMs || random.nextBetween(0, 1) < loss) return [];
    const sendingMs = ((packet.length + ipAndUdpBytes) * 8) / (mbitPerSecond * 1_000);
    direction.freeAtMs = Math.max(direction.freeAtMs, nowMs) + sendingMs;
    // Jitter keeps flows out of lockstep; packets stay in order.
    direction.arrivalMs = Math.max(
      direction.arrivalMs + 1e-6,
      direction.freeAtMs + delayMs + random.nextBetween(0, 1),
    );
    return [direction.arrivalMs - nowMs];
  };
}
