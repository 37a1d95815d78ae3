import { createHmac } from 'node:crypto';
import type {
  AssociationHandler,
  PacketLink,
  PathAddress,
  ProtocolParameters,
  ReceivedMessage,
  SctpAssociation,
  SctpHost,
  Timer,
} from '@rserpool/sctp';

/** The addresses that packetdrill gives the script and the stack under test. */
export const peer = { address: '192.0.2.1', port: 5_000 };
export const local = { address: '192.168.0.1', port: 8_080 };

/** Virtual time. Timers of the same time go off in the order in which they were set. */
export class Clock {
  nowMs = 0;
  #timers: { dueMs: number; onExpiry: () => void }[] = [];

  setTimer(delayMs: number, onExpiry: () => void): Timer {
    const timer = { dueMs: this.nowMs + delayMs, onExpiry };
    let at = this.#timers.length;
    while (at > 0 && (this.#timers[at - 1]?.dueMs ?? 0) > timer.dueMs) at -= 1;
    this.#timers.splice(at, 0, timer);
    return { cancel: () => void (this.#timers = this.#timers.filter((other) => other !== timer)) };
  }

  /** Lets the next timer go off, if that is not after `endMs`. @returns false when there was none */
  step(endMs: number): boolean {
    const next = this.#timers[0];
    if (next === undefined || next.dueMs > endMs) return false;
    this.#timers.shift();
    this.nowMs = Math.max(this.nowMs, next.dueMs);
    next.onExpiry();
    return true;
  }

  /** Timers that are due at that very time are left. */
  runBefore(endMs: number): void {
    this.runUntil(endMs - 0.000_001);
    this.nowMs = Math.max(this.nowMs, endMs);
  }

  runUntil(endMs: number): void {
    while (this.step(endMs));
    this.nowMs = Math.max(this.nowMs, endMs);
  }
}

export class Host implements SctpHost {
  readonly #clock: Clock;
  #seed = 12_345;
  constructor(clock: Clock) {
    this.#clock = clock;
  }
  nowMs(): number {
    return this.#clock.nowMs;
  }
  setTimer(delayMs: number, onExpiry: () => void): Timer {
    return this.#clock.setTimer(delayMs, onExpiry);
  }
  randomUint32(): number {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0;
    return (this.#seed ^ (this.#seed >>> 15)) >>> 0;
  }
  authenticate(key: Uint8Array, data: Uint8Array): Uint8Array {
    return new Uint8Array(createHmac('sha256', key).update(data).digest());
  }
  log(): void {
    // Scripts judge packets only.
  }
}

export interface Sent {
  readonly atMs: number;
  readonly packet: Uint8Array;
  readonly to: string;
}

/** What the stack sends is kept for the script. */
export class Link implements PacketLink {
  readonly localAddresses = [local.address];
  readonly sent: Sent[] = [];
  readonly #clock: Clock;
  constructor(clock: Clock) {
    this.#clock = clock;
  }
  send(packet: Uint8Array, _local: string, remote: PathAddress): void {
    this.sent.push({ atMs: this.#clock.nowMs, packet: packet.slice(), to: remote.address });
  }
  udpPortsToTry(): readonly [number] {
    return [0];
  }
  maxPacketBytes(): number {
    return 1_480; // MTU 1,500 and IPv4
  }
}

/** One end of an association as a socket of style one-to-one shows it. */
export class Connection implements AssociationHandler {
  association!: SctpAssociation;
  readonly messages: ReceivedMessage[] = [];
  isUp = false;
  isEnded = false;
  down: string | undefined;
  onUp(): void {
    this.isUp = true;
  }
  onMessage(message: ReceivedMessage): void {
    this.messages.push(message);
  }
  onPeerShutdown(): void {
    this.isEnded = true;
  }
  onDown(reason: string): void {
    this.down = reason;
    this.isEnded = true;
  }
}

export interface Socket {
  connection?: Connection;
  readonly backlog: Connection[];
  parameters: Partial<ProtocolParameters>;
  streams: { outbound?: number; inbound?: number };
}
