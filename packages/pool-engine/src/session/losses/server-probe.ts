import { poolHandleText } from '@rserpool/wire';
import type { AsapMessage, SessionHello } from '@rserpool/wire';
import { PayloadProtocol } from '../../port/association.ts';
import type { Association } from '../../port/association.ts';
import type { Timer } from '../../port/host.ts';
import { ControlChannel } from '../control-channel.ts';
import type { SessionElement } from '../search/element-connection.ts';
import type { ElementSelector } from '../search/element-selector.ts';
import { noticeMessage, noticesOf } from '../session-notices.ts';
import type { SessionEngineOptions } from '../session-options.ts';

/** All work that loses a server within this time shares one probe. It is shorter than any pause after a loss. */
const gatheringMs = 250;
const answerTimeoutMs = 10_000;

export interface ProbeOptions extends Pick<
  SessionEngineOptions,
  'host' | 'poolHandle' | 'selector' | 'connectElement' | 'profile'
> {
  /** Whether the servers have commits, and so expect another Hello. */
  readonly hasCommits: boolean;
}

/** @param steadySinceMs the server has been running without a stall at least since then; Infinity if another server has its address */
type Listener = (steadySinceMs: number) => void;

/** For each pool user, by pool and server: the probes that have not begun. A later loss needs a later answer. */
const gathering = new WeakMap<ElementSelector, Map<string, ServerProbe>>();

/**
 * Asks a server that seems lost since when it has been running, over a connection that ends with the Welcome.
 * @param onAnswer not called if the server does not answer, as RSPLIB's
 */
export function probeServer(options: ProbeOptions, element: SessionElement, onAnswer: Listener): Timer {
  const probes = gathering.get(options.selector) ?? new Map<string, ServerProbe>();
  const key = `${element.elementId} ${poolHandleText(options.poolHandle)}`;
  const probe = probes.get(key) ?? new ServerProbe(options, element, () => probes.delete(key));
  gathering.set(options.selector, probes.set(key, probe));
  return probe.listen(onAnswer);
}

class ServerProbe {
  readonly #options: ProbeOptions;
  readonly #element: SessionElement;
  readonly #listeners = new Set<Listener>();
  /** Defined while it takes further listeners. */
  #onGathered: (() => void) | undefined;
  #timer: Timer;
  #association: Association | undefined;

  constructor(options: ProbeOptions, element: SessionElement, onGathered: () => void) {
    this.#onGathered = onGathered;
    this.#options = options;
    this.#element = element;
    this.#timer = options.host.setTimer(gatheringMs, () => this.#connect());
  }

  /** The probe ends when its last listener has left. */
  listen(listener: Listener): Timer {
    this.#listeners.add(listener);
    return {
      cancel: () => {
        if (this.#listeners.delete(listener) && this.#listeners.size === 0) this.#end();
      },
    };
  }

  #connect(): void {
    const { host, poolHandle, profile = 'rfc', hasCommits } = this.#options;
    this.#endGathering();
    this.#timer = host.setTimer(answerTimeoutMs, () => this.#end());
    // A server with commits waits for the announced cookie, so its `serve` does not start.
    const hello: SessionHello = {
      ...{ type: 'hello', poolHandle, elementId: this.#element.elementId, wantsReceipts: true },
      ...(hasCommits && { commits: true, hasCookie: true }),
    };
    const association = this.#options.connectElement(this.#element.transport, {
      onUp: () => control.send(noticeMessage(hello)),
      onConnectRefused: () => this.#end(),
      onMessage: (message) => {
        if (message.payloadProtocolId === PayloadProtocol.asap) control.receive(message);
      },
      onWritable: () => undefined,
      onDown: () => this.#end(),
    });
    const handler = {
      onControlMessage: (message: AsapMessage) => this.#onMessage(message),
      onUndecodable: () => this.#end(),
      onFlood: () => this.#end(),
    };
    const control = new ControlChannel(association, handler, { host, profile });
    this.#association = association;
  }

  #onMessage(message: AsapMessage): void {
    const [notice] = message.type === 'error' ? noticesOf(message) : [];
    if (notice?.type !== 'welcome') return;
    const listeners = [...this.#listeners];
    this.#end();
    const steadyMs = notice.elementId === this.#element.elementId ? notice.steadyMs : undefined;
    const steadySinceMs = steadyMs === undefined ? Infinity : this.#options.host.nowMs() - steadyMs;
    for (const listener of listeners) listener(steadySinceMs);
  }

  #endGathering(): void {
    this.#onGathered?.();
    this.#onGathered = undefined;
  }

  #end(): void {
    const association = this.#association;
    this.#association = undefined;
    this.#endGathering();
    this.#listeners.clear();
    this.#timer.cancel();
    association?.abort();
  }
}
