import { numberOf } from './codes.ts';
import type { Numbers } from './codes.ts';
import { decodePacket } from './decode.ts';
import { encodeChunk, packetOf } from './encode.ts';
import { Failure, mismatch, packetText } from './match.ts';
import { fieldOf, parseScript } from './script.ts';
import type { Event, Group } from './script.ts';
import { Sockets } from './sockets.ts';
import { Clock, Host, Link, local, peer } from './world.ts';

export interface Outcome {
  readonly verdict: 'passed' | 'failed' | 'unsupported';
  readonly why: string;
  /** Differences that the RFCs leave to the implementation. */
  readonly notes: readonly string[];
  readonly log: readonly string[];
}

/**
 * Runs a script as FreeBSD and as Linux, with and without Nagle's algorithm.
 * @returns a variant that passes, or else the one that came furthest
 */
export function runScript(text: string): Outcome {
  const outcomes = [false, true].flatMap((noDelay) =>
    ['FreeBSD', 'Linux'].map((platform) => outcomeOf(text, platform, noDelay)),
  );
  const rank = ({ verdict, log }: Outcome): number =>
    ({ passed: Infinity, failed: log.length, unsupported: -1 })[verdict];
  return outcomes.reduce((best, outcome) => (rank(outcome) > rank(best) ? outcome : best));
}

function outcomeOf(text: string, platform: string, noDelay: boolean): Outcome {
  const run = new Run(noDelay);
  try {
    run.run(text, platform);
    return { verdict: 'passed', why: '', notes: [...run.notes], log: run.log };
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return {
      verdict: error instanceof Failure ? 'failed' : 'unsupported',
      why,
      notes: [...run.notes],
      log: run.log,
    };
  }
}

function hasTBit(chunk: Group | undefined): boolean {
  return /ABORT|SHUTDOWN_COMPLETE/.test(chunk?.name ?? '') && (numberOf(chunk?.items[0]?.value) & 1) === 1;
}

class Run {
  readonly #clock = new Clock();
  readonly #link = new Link(this.#clock);
  readonly #sockets: Sockets;
  readonly #numbers: Numbers = {
    tsnOffset: 0,
    scriptTag: 0,
    liveTag: 0x1234_5678,
    cookie: new Uint8Array(),
    heartbeatInfo: new Uint8Array(),
  };
  #knowsNumbers = false;
  /** Of all INITs and INIT ACKs of the script. */
  readonly #peerTags: number[] = [];
  #injectedTag = 0;
  #eventMs = 0;
  /** Chunks of a packet of which only the first were expected. */
  #rest: Group[] = [];
  readonly notes = new Set<string>();
  readonly log: string[] = [];

  /** @param noDelay the scripts' authors had stacks with other ideas of Nagle's algorithm */
  constructor(noDelay: boolean) {
    this.#sockets = new Sockets(new Host(this.#clock), this.#link, { noDelay }, this.notes);
    if (noDelay) this.notes.add('without Nagle');
  }

  run(text: string, platform: string): void {
    const { events, toleranceMs } = parseScript(text, platform);
    for (const event of events) {
      const { any, relative, fromMs, toMs } = event.time;
      const base = relative ? this.#eventMs : 0;
      this.log.push(`${(this.#clock.nowMs / 1_000).toFixed(3)} ${event.text}`);
      if (any) this.#expect(event, -Infinity, this.#clock.nowMs + 10_000);
      else if (event.action.kind === 'expect') {
        this.#expect(event, base + fromMs - toleranceMs, base + toMs + toleranceMs);
        this.#eventMs = base + fromMs;
      } else {
        this.#eventMs = base + fromMs;
        // What the scripts do at the time of a timeout, they do before it.
        this.#clock.runBefore(this.#eventMs);
        if (event.action.kind === 'call') this.#sockets.call(event.action.call, event.action.result);
        else if ('command' in event.action) this.#sockets.command(event.action.command);
        else this.#inject(event);
        this.#clock.runUntil(this.#clock.nowMs);
      }
      if (any) this.#eventMs = this.#clock.nowMs;
    }
    const more = this.#link.sent
      .filter(({ to }) => to === peer.address)
      .map(({ packet }) => packetText(decodePacket(packet, this.#numbers).chunks));
    if (more.length > 0) this.notes.add(`sent too, after the last that was expected: ${more.join(' | ')}`);
  }

  #inject({ action }: Event): void {
    if (action.kind !== 'inject') return;
    const numbers = this.#numbers;
    const explicit = /tag=(\d+)/.exec(action.options)?.[1];
    const isReflected = action.chunks.some(hasTBit);
    const peerTag = this.#peerTags.at(-1) ?? 0;
    let tag = isReflected ? peerTag : numbers.liveTag;
    if (action.raw !== undefined && !this.#knowsNumbers) tag = 0;
    if (explicit !== undefined)
      tag =
        explicit === '0'
          ? 0
          : isReflected
            ? Number(explicit)
            : (numbers.liveTag + Number(explicit) - numbers.scriptTag) >>> 0;
    else if (
      action.chunks.some(
        ({ name, items }) => name === 'INIT' || (name === 'CHUNK' && numberOf(items[0]?.value) === 1),
      )
    )
      tag = 0;
    const init = action.chunks.find(({ name }) => name === 'INIT' || name === 'INIT_ACK');
    if (init !== undefined) this.#peerTags.push(numberOf(fieldOf(init, 'tag')));
    this.#injectedTag = tag;
    const content =
      action.raw === undefined
        ? action.chunks.flatMap((chunk) => encodeChunk(chunk, numbers))
        : action.raw.items.map(({ value }) => numberOf(value));
    if (init === undefined && content[0] === 1 && content.length >= 8)
      this.#peerTags.push(Buffer.from(content).readUInt32BE(4)); // an INIT that is written as bytes
    const packet = packetOf(
      { from: peer.port, to: local.port },
      tag,
      content,
      action.options.includes('bad_crc32c'),
    );
    this.#sockets.endpoint.receive(packet, local.address, {
      address: action.from ?? peer.address,
      udpPort: 0,
    });
  }

  #expect({ action }: Event, fromMs: number, toMs: number): void {
    if (action.kind !== 'expect') throw new Failure('expected a packet after *');
    const expected = [...action.chunks];
    let packets = 0;
    while (expected.length > 0) {
      if (this.#rest.length === 0) {
        while (this.#link.sent.length === 0 && this.#clock.step(toMs));
        const sent = this.#link.sent.shift();
        if (
          sent === undefined &&
          expected.length === 1 &&
          expected[0]?.name === 'ABORT' &&
          expected[0].items.every(({ value }) => typeof value === 'string') &&
          this.#sockets.isIdle
        ) {
          this.notes.add('no ABORT when the peer is given up'); // the RFC asks for none
          return;
        }
        if (sent === undefined)
          throw new Failure(`expected ${packetText(expected)}, got nothing until ${toMs} ms`);
        this.#learn(sent.packet, expected);
        const { tag, chunks } = decodePacket(sent.packet, this.#numbers);
        if (sent.to !== peer.address && chunks[0]?.name === 'HEARTBEAT') continue; // it verifies a further path
        this.log.push(`      ${(sent.atMs / 1_000).toFixed(3)} sent ${packetText(chunks)}`);
        if (sent.atMs < fromMs)
          throw new Failure(`at ${sent.atMs} ms, expected not before ${fromMs}: ${packetText(chunks)}`);
        this.#checkTag(tag, chunks);
        this.#rest.push(...chunks);
        packets += 1;
      }
      if (this.#rest[0]?.name === 'SACK' && expected[0]?.name !== 'SACK' && this.#rest.length > 1) {
        this.#rest.shift();
        this.notes.add('SACK too');
      }
      this.#reorder(expected[0]);
      const chunk = this.#rest.shift();
      const next = expected.shift();
      if (chunk === undefined || next === undefined) throw new Failure('no chunk');
      const fault = mismatch(next, chunk, this.notes);
      if (fault !== undefined) throw new Failure(fault.replace(/\[(\d+, ){24,}\d+\]/g, '[many bytes]'));
    }
    if (packets !== 1 || this.#rest.length > 0) this.notes.add('other bundling');
    if (this.#clock.nowMs > toMs)
      throw new Failure(`too late: ${this.#clock.nowMs} ms, expected until ${toMs}`);
  }

  /** RFC 9260 section 8.5: an INIT has tag 0, a packet with the T bit the tag that it answers, any other the peer's. */
  #checkTag(tag: number, [first]: readonly Group[]): void {
    const allowed = first?.name === 'INIT' ? [0] : hasTBit(first) ? [this.#injectedTag] : this.#peerTags;
    if (!allowed.includes(tag)) throw new Failure(`expected tag ${allowed.join(' or ')}, got ${tag}`);
  }

  /** FORWARD TSN and DATA of the same moment may come in either order. */
  #reorder(expected: Group | undefined): void {
    const other = { FORWARD_TSN: 'DATA', DATA: 'FORWARD_TSN' }[expected?.name ?? ''];
    if (other === undefined || this.#rest[0]?.name !== other) return;
    const { sent } = this.#link;
    const at = sent.findIndex(
      ({ atMs, packet }) =>
        atMs === this.#clock.nowMs && decodePacket(packet, this.#numbers).chunks[0]?.name === expected?.name,
    );
    const [found] = at < 0 ? [] : sent.splice(at, 1);
    if (found === undefined) return;
    this.#rest.unshift(...decodePacket(found.packet, this.#numbers).chunks);
    this.notes.add('FORWARD TSN after DATA');
  }

  /** The numbers that the stack has chosen. */
  #learn(packet: Uint8Array, expected: readonly Group[]): void {
    const view = new DataView(packet.buffer, packet.byteOffset, packet.byteLength);
    const type = packet[12];
    if (type === 4) this.#numbers.heartbeatInfo = packet.slice(20, 12 + view.getUint16(14));
    if (type !== 1 && type !== 2) return;
    const [first] = expected;
    const tag = first === undefined ? '...' : fieldOf(first, 'tag');
    const tsn = first === undefined ? '...' : fieldOf(first, 'tsn');
    if (!this.#knowsNumbers) {
      this.#knowsNumbers = true;
      this.#numbers.scriptTag = numberOf(tag);
      this.#numbers.liveTag = view.getUint32(16);
      this.#numbers.tsnOffset = (view.getUint32(28) - numberOf(tsn)) >>> 0;
    }
    if (type !== 2) return;
    if (this.#sockets.isIdle) {
      this.#numbers.scriptTag = numberOf(tag); // each INIT ACK may have others, until there is an association
      this.#numbers.liveTag = view.getUint32(16);
      this.#numbers.tsnOffset = (view.getUint32(28) - numberOf(tsn)) >>> 0;
    }
    for (let at = 32; at + 4 <= packet.length; at += (view.getUint16(at + 2) + 3) & ~3)
      if (view.getUint16(at) === 7) this.#numbers.cookie = packet.slice(at + 4, at + view.getUint16(at + 2));
  }
}
