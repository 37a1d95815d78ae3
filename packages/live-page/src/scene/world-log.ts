import { PayloadProtocol } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';
import {
  asapMessages,
  decodeAsap,
  decodeFractal,
  encodeAsap,
  encodeEnrp,
  fractalPpid,
  idText,
  messageText,
  noticeOfCause,
} from '@rserpool/wire';
import type { AsapMessage, EnrpMessage, FractalMessage, MessageTransport } from '@rserpool/wire';
import type {
  PoolWorld,
  ProcessChange,
  ProcessEvent,
  WorldObserver,
  WorldProcess,
} from '@rserpool/virtual-network';
import { EventLog } from '../events.ts';
import type { Verb } from '../view.ts';

export interface SentMessage {
  /** Counts all messages of the world. */
  readonly number: number;
  readonly atMs: number;
  readonly from: string;
  readonly to: string;
  /** The one of the two that is a pool element, for data and state cookies. */
  readonly element: string;
  /** ASAP and ENRP are for registrars; data and state cookies are for sessions. */
  readonly kind: 'ASAP' | 'ENRP' | 'data' | 'cookie';
  /** Made only when somebody looks. */
  readonly details: () => MessageWords & { readonly bytes: Uint8Array };
}

interface MessageWords {
  /** Such as `registration`. */
  readonly type: string;
  /** Its fields, or why they cannot be read. */
  readonly content: string;
}

const keptMessages = 400;

/** The latest of what happened in a world, and its latest messages. */
export class WorldLog extends EventLog implements WorldObserver {
  readonly messages: SentMessage[] = [];
  readonly #world: PoolWorld;
  readonly #registrars = new Map<number, string>();
  readonly #elements = new Map<number, string>();
  /** The name of each element's latest home registrar, by the element's identifier. */
  readonly #homes = new Map<number, string>();
  /** Since when each process that is off or hangs has been so, by name. */
  readonly #stoppedAtMs = new Map<string, number>();
  #messageCount = 0;

  /** @param startMs the time of the world from which the page counts */
  constructor(world: PoolWorld, startMs: number) {
    // In whole milliseconds, so that one long step and many short ones give the same.
    super(() => Math.round(world.clock.nowMs - startMs));
    this.#world = world;
  }

  registrarName(id: number | undefined): string | undefined {
    return id === undefined ? undefined : this.#registrars.get(id);
  }

  elementName(id: number | undefined): string | undefined {
    return id === undefined ? undefined : this.#elements.get(id);
  }

  /** Of every registrar and element that has run so far. */
  get namesById(): ReadonlyMap<number, string> {
    return new Map([...this.#registrars, ...this.#elements]);
  }

  /** What was sent at that time or later, latest first. */
  *messagesSince(timeMs: number): Generator<SentMessage> {
    for (let index = this.messages.length - 1; index >= 0; index--) {
      const message = this.messages[index];
      if (message === undefined || message.atMs < timeMs) return;
      yield message;
    }
  }

  onProcess({ name }: WorldProcess, change: ProcessChange): void {
    const process = this.#world.process(name);
    if (process?.kind === 'registrar') this.#registrars.set(process.engine.id, name);
    if (process?.kind === 'element') this.#elements.set(process.elementId, name);
    if (change === 'started' || change === 'resumed') this.#stoppedAtMs.delete(name);
    else if (!this.#stoppedAtMs.has(name)) this.#stoppedAtMs.set(name, this.nowMs);
    this.add(name, { type: verbs[change] });
  }

  onEvent({ name }: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'registered' && 'again' in event) this.#onHome(event.elementId, name, !event.again);
    if (event.type === 'home-changed' && this.registrarName(event.toId) === name)
      this.#onHome(event.elementId, name, false);
    if (event.type === 'removed' && this.registrarName(event.homeRegistrarId) === name)
      this.add(this.elementName(event.elementId) ?? '?', { type: 'removed', reason: event.reason });
    if (event.type === 'peer-down')
      this.add(name, { type: 'peer-down', peer: this.registrarName(event.registrarId) ?? '?' });
    if (event.type === 'takeover' && this.registrarName(event.byId) === name) {
      const from = this.registrarName(event.targetId) ?? '?';
      this.add(name, { type: 'takeover', from, elements: event.elements });
    }
    if (event.type === 'home-lost') this.add(name, { type: 'no-registrar' });
  }

  onAsapSent(by: WorldProcess, to: MessageTransport, message: AsapMessage): void {
    this.#sent('ASAP', by, to, () => ({ ...this.#wordsOf(message), bytes: encodeAsap(message, 'rfc') }));
  }

  onEnrpSent(by: WorldProcess, to: MessageTransport, message: EnrpMessage): void {
    this.#sent('ENRP', by, to, () => ({ ...this.#wordsOf(message), bytes: encodeEnrp(message, 'rfc') }));
  }

  onSessionMessageSent(by: WorldProcess, to: MessageTransport, message: Message): void {
    const isControl = message.payloadProtocolId === PayloadProtocol.asap;
    const controlKind = message.data[0] === asapMessages.error.code ? 'ASAP' : 'cookie';
    const kind = isControl ? controlKind : 'data';
    this.#sent(kind, by, to, () => ({ ...this.#sessionWords(message), bytes: message.data }));
  }

  /** A registrar has accepted an element's registration, or has taken the element over. */
  #onHome(elementId: number, home: string, isNewInPool: boolean): void {
    const element = this.elementName(elementId) ?? '?';
    const from = this.#homes.get(elementId);
    this.#homes.set(elementId, home);
    if (isNewInPool || from === undefined) return this.add(element, { type: 'registered', home });
    if (from === home) return;
    const stoppedAtMs = this.#stoppedAtMs.get(from);
    if (stoppedAtMs === undefined) this.add(element, { type: 'new-home', home });
    else this.add(element, { type: 'adopted', home, from, afterMs: this.nowMs - stoppedAtMs });
  }

  #sent(
    kind: SentMessage['kind'],
    { name }: WorldProcess,
    { addresses: [address = ''] }: MessageTransport,
    details: SentMessage['details'],
  ): void {
    const to = this.#world.nameOf(address);
    const element = this.#world.process(name)?.kind === 'element' ? name : to;
    const number = ++this.#messageCount;
    this.messages.push({ number, atMs: this.nowMs, from: name, to, element, kind, details });
    if (this.messages.length > 2 * keptMessages) this.messages.splice(0, keptMessages);
  }

  /** With names for identifiers and addresses. */
  #wordsOf(message: AsapMessage | EnrpMessage | FractalMessage): MessageWords {
    const content = messageText(message, {
      idText: (id, field) =>
        (field === 'elementId' ? this.elementName(id) : this.registrarName(id)) ?? idText(id),
      addressText: (address) => this.#world.nameOf(address),
    });
    return { type: isSessionNotice(message) ? 'session-notice' : message.type, content };
  }

  #sessionWords({ payloadProtocolId, data }: Message): MessageWords {
    if (payloadProtocolId !== PayloadProtocol.asap && payloadProtocolId !== fractalPpid)
      return { type: 'data', content: '' };
    const decoded = payloadProtocolId === fractalPpid ? decodeFractal(data) : decodeAsap(data);
    return decoded.ok ? this.#wordsOf(decoded.message) : { type: 'malformed', content: decoded.error.text };
  }
}

/** Our session notices travel as causes of an ASAP_ERROR, but report no error. */
function isSessionNotice(message: AsapMessage | EnrpMessage | FractalMessage): boolean {
  return message.type === 'error' && message.causes.some((cause) => noticeOfCause(cause) !== undefined);
}

const verbs: Readonly<Record<ProcessChange, Verb>> = {
  started: 'start',
  killed: 'kill',
  vanished: 'unplug',
  suspended: 'hang',
  resumed: 'wake',
};
