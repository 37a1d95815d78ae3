import { isLoopback } from '@rserpool/pool-engine';
import type { Association, DownReason } from '@rserpool/pool-engine';
import { type Network, addressText, silent } from '@rserpool/pool';
import { hostAndPortText } from '@rserpool/pool/internal';
import { idOf } from '@rserpool/live-page/cast';
import type { PoolEvent } from '@rserpool/live-page/events';
import type { MessageTransport } from '@rserpool/wire';
import { type ComponentObserver, LocalComponent, verbsOf } from './demo-component.ts';
import { endLimitMs } from './demo-network.ts';
import { type DemoPool, isOpenPool } from './demo-order.ts';
import type { Invitation } from './invitation.ts';
import { type FromDemo, fromDemo, linkHandler, linkVersion, openLinkNetwork, send } from './machine-link.ts';

export interface JoinOptions {
  readonly invitation: Invitation;
  /** Also joins a demo whose pool has no TLS. */
  readonly insecure: boolean;
  /** Leaves the demo. */
  readonly signal: AbortSignal;
  readonly onEvent: (who: string, event: PoolEvent) => void;
}

/**
 * Runs elements for the demo of another machine, until that ends or the signal fires. None of them is left afterwards.
 * @throws Error if the demo cannot be reached, refuses, or is lost
 */
export async function joinDemo(options: JoinOptions): Promise<void> {
  const { invitation, signal } = options;
  const network = await openLinkNetwork(invitation.secret, silent);
  const remote = await network.resolve(hostAndPortText(invitation), '--join', 'any port');
  signal.throwIfAborted();
  const problem = await new Guest(network, remote, options).ended;
  if (problem !== undefined) throw new Error(`the demo at ${hostAndPortText(invitation)} ${problem}`);
}

/** This machine in the demo of another one. */
class Guest {
  /** Resolves when the link is down and no element is left, with what went wrong. */
  readonly ended: Promise<string | undefined>;
  readonly #link: Association;
  readonly #onEvent: JoinOptions['onEvent'];
  readonly #isInsecure: boolean;
  #elements: readonly LocalComponent[] = [];
  /** Known once this machine is welcome. */
  #pool: DemoPool | undefined;
  #isLeaving = false;
  #problem: string | undefined;

  constructor(network: Network, remote: MessageTransport, { signal, onEvent, insecure }: JoinOptions) {
    this.#isInsecure = insecure;
    this.#onEvent = onEvent;
    let onDown: (reason: DownReason) => void = () => undefined;
    this.ended = new Promise<DownReason>((resolve) => (onDown = resolve)).then((reason) =>
      this.#onDown(reason),
    );
    this.#link = network.transport.connect(
      remote,
      linkHandler(fromDemo, {
        onUp: () => send(this.#link, { type: 'hello', version: linkVersion, address: this.#address }),
        onMessage: (message) => this.#onMessage(message),
        onDown,
      }),
    );
    signal.addEventListener('abort', () => void this.#leave());
  }

  /** From which this machine reaches the demo. */
  get #address(): string {
    return this.#link.local.addresses[0] ?? '';
  }

  #onMessage(message: FromDemo | undefined): void {
    if (this.#isLeaving) return;
    if (message?.type === 'welcome' && this.#pool === undefined) this.#start(message);
    else if (message?.type === 'deed' && this.#pool !== undefined) {
      const element = this.#elements.find(({ name }) => name === message.who);
      // A visitor may click again before the page knows of the first time.
      if (element && verbsOf(element, this.#pool).includes(message.verb))
        element.act(message.verb, { why: message.why });
    } else {
      if (message?.type === 'refused') this.#problem = `refuses: ${message.reason}`;
      else if (message?.type !== 'end') this.#problem = 'asks for something that a demo may not ask for';
      void this.#leave();
    }
  }

  #start({ elements, ports, pool }: FromDemo & { readonly type: 'welcome' }): void {
    this.#pool = pool;
    const insecure = this.#isInsecure;
    if (isOpenPool(pool) && !insecure && !isLoopback(this.#address)) {
      this.#problem =
        'has a pool that any host can use; if you trust every host of the network, add --insecure';
      void this.#leave();
      return;
    }
    const listen = hostAndPortText({ host: this.#address, port: 0 });
    const registrars = ports.map((port) => addressText({ addresses: this.#link.remote.addresses, port }));
    const observer: ComponentObserver = {
      onChange: ({ name, phase }, event) => {
        send(this.#link, { type: 'change', who: name, phase, event });
        if (event !== undefined) this.#onEvent(name, event);
      },
    };
    this.#elements = elements.map(
      (name) =>
        new LocalComponent(
          name,
          () => ({ ...pool, insecure, kind: 'element', id: idOf(name), listen, registrars }),
          observer,
        ),
    );
    this.#onEvent(this.#address, { type: 'joined', elements });
    for (const element of this.#elements) element.start();
  }

  async #leave(): Promise<void> {
    this.#isLeaving = true;
    await Promise.all(this.#elements.map((element) => element.end(endLimitMs)));
    if (this.#pool === undefined) this.#link.abort();
    else this.#link.close();
  }

  async #onDown(reason: DownReason): Promise<string | undefined> {
    await Promise.all(this.#elements.map((element) => element.end(0)));
    if (this.#isLeaving) {
      const elements = this.#elements.map(({ name }) => name);
      if (elements.length > 0) this.#onEvent(this.#address, { type: 'left', elements });
      return this.#problem;
    }
    if (this.#link.denial !== undefined)
      return 'refuses this secret: each demo has a new one, so copy the command that it has printed';
    if (reason === 'unreachable') return 'cannot be reached: it may have ended, or a firewall is in the way';
    return 'is lost; the servers on this machine have been ended';
  }
}
