import {
  type ClientOptions,
  ErrorCode,
  Network,
  PoolUser,
  RSerPoolError,
  WellKnownPort,
} from '@rserpool/pool';
import type { DrainRequest, MessageTransport } from '@rserpool/wire';
import { OperationError } from '../operation-error.ts';
import { connectEnrp, type EnrpClient } from './enrp-client.ts';
import { readPeers, readRegistrar } from './read-registrar.ts';
import type { RegistrarView } from './registrar-view.ts';

/** An order for one server, without the header of its message. */
export type Order = Pick<DrainRequest, 'action' | 'poolHandle' | 'elementId'>;

interface Contact {
  /** For error messages. */
  readonly remoteText: string;
  /** Undefined for an unknown host name. */
  readonly remote: MessageTransport | undefined;
}

const asapPort = new RegExp(`:(${WellKnownPort.asap}|${WellKnownPort.asapOverTls})(?=\\?|$)`);

/** A registrar with the default port for clients has the default port for operators too. */
export function withoutAsapPort(address: string): string {
  return address.replace(asapPort, '');
}

/** Talks to one of several registrars as an operator, and goes on with the next one when that fails. */
export class Registrars {
  readonly #network: Network;
  /** The one in use comes first. */
  readonly #contacts: Contact[];
  readonly #timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  #client: EnrpClient | undefined;

  private constructor(network: Network, contacts: Contact[], timeoutMs: number, signal?: AbortSignal) {
    this.#network = network;
    this.#contacts = contacts;
    this.#timeoutMs = timeoutMs;
    this.signal = signal;
  }

  /** The one registrar at an ENRP address. @param timeoutMs of each answer @throws RSerPoolError invalid-argument */
  static at(address: string, options: ClientOptions, timeoutMs: number): Promise<Registrars> {
    return Registrars.#open(options, timeoutMs, async (network) => [
      { remoteText: address, remote: await network.resolve(address, '<address>', 'enrp') },
    ]);
  }

  /** Those that a client with these options would use. @throws RSerPoolError invalid-argument, no-registrar */
  static of(options: ClientOptions, timeoutMs: number): Promise<Registrars> {
    return Registrars.#open(options, timeoutMs, async (network) => {
      const { registrars = [], announce } = options;
      const found =
        registrars.length > 0
          ? registrars
          : [announce ? await announced(options, network, timeoutMs) : '127.0.0.1'];
      return (await Promise.all(found.map((text) => contactsAt(withoutAsapPort(text), network)))).flat();
    });
  }

  static async #open(
    options: ClientOptions,
    timeoutMs: number,
    find: (network: Network) => Promise<Contact[]>,
  ): Promise<Registrars> {
    const network = await Network.open(options);
    try {
      return new Registrars(network, await find(network), timeoutMs, options.signal);
    } catch (error) {
      network.security.close();
      throw error;
    }
  }

  /** The address of the registrar that was read last. */
  get address(): string | undefined {
    return this.#contacts[0]?.remoteText;
  }

  /**
   * Reads the handlespace, see {@link readRegistrar}.
   * @throws RSerPoolError no-registrar, access-denied, aborted
   */
  async read({ mayBecomePeer = false } = {}): Promise<RegistrarView> {
    const errors: OperationError[] = [];
    for (const contact of [...this.#contacts]) {
      const hasServed = this.#client !== undefined;
      try {
        this.#client ??= this.#connect(contact);
        return await readRegistrar(this.#client, mayBecomePeer);
      } catch (error) {
        // After a reading, it is an order that was denied. The next registrar would deny it too.
        if (!(error instanceof OperationError) || (hasServed && error.code === ErrorCode.accessDenied))
          throw error;
        errors.push(error);
      }
      await this.#client?.close();
      this.#client = undefined;
      this.#contacts.push(...this.#contacts.splice(0, 1));
    }
    const code = errors.find((error) => error.code !== ErrorCode.noRegistrar)?.code ?? ErrorCode.noRegistrar;
    throw new OperationError(code, errors.map(({ text }) => text).join('; '));
  }

  /** Gives orders to the registrar that was read last. If it denies them, the next reading fails. */
  order(orders: readonly Order[]): void {
    if (this.#client !== undefined) send(this.#client, orders);
  }

  /** Gives orders to one of its peers. A failure is only logged, since the handlespace shows what was obeyed. */
  async orderAt(remote: MessageTransport, orders: readonly Order[]): Promise<void> {
    const client = this.#connect({ remote, remoteText: this.#network.addressOf(remote) });
    try {
      send(client, orders);
      await readPeers(client);
    } catch (error) {
      if (!(error instanceof OperationError)) throw error;
      this.warn('order not delivered', error.text);
    } finally {
      await client.close();
    }
  }

  /** Whether a server accepts a connection at its endpoint for registrars. */
  reaches(remote: MessageTransport, timeoutMs: number): Promise<boolean> {
    const { host, transport } = this.#network;
    return new Promise((resolve) => {
      const end = (isReached: boolean): void => {
        resolve(isReached);
        timer.cancel();
        association.abort();
      };
      const association = transport.connect(remote, {
        onUp: () => end(true),
        onDown: (reason) => end(reason !== 'unreachable'),
        onMessage: () => undefined,
        onWritable: () => undefined,
      });
      const timer = host.setTimer(timeoutMs, () => end(false));
    });
  }

  warn(message: string, text: string): void {
    this.#network.host.log('warn', message, { text });
  }

  async close(): Promise<void> {
    this.#network.security.close();
    await this.#client?.close();
  }

  #connect({ remote, remoteText }: Contact): EnrpClient {
    if (remote === undefined)
      throw new OperationError(ErrorCode.noRegistrar, `registrar ${remoteText} (ENRP): its name is unknown`);
    return connectEnrp(this.#network, {
      remote,
      remoteText,
      timeoutMs: this.#timeoutMs,
      signal: this.signal,
    });
  }
}

function send(client: EnrpClient, orders: readonly Order[]): void {
  for (const order of orders)
    client.send({ type: 'drain-request', senderId: client.ownId, receiverId: 0, ...order });
}

/** A name can lead to several registrars, as that of a headless service in Kubernetes does. */
async function contactsAt(address: string, network: Network): Promise<Contact[]> {
  const place = network.place(address, 'registrars', 'enrp');
  if (typeof place !== 'string') return [{ remoteText: network.addressOf(place), remote: place }];
  const found = await new Promise<readonly MessageTransport[]>((resolve) => network.lookUp(place, resolve));
  if (found.length === 0) return [{ remoteText: place, remote: undefined }];
  return found.map((remote) => ({ remoteText: `${place} at ${remote.addresses.join()}`, remote }));
}

/** The ASAP address of a registrar that announces itself. A pool user looks for one as soon as it is asked for any pool. */
async function announced(options: ClientOptions, network: Network, timeoutMs: number): Promise<string> {
  const user = new PoolUser(options);
  try {
    await user.members('any', { timeoutMs, signal: options.signal }).catch((error: unknown) => {
      if (RSerPoolError.from(error).code !== ErrorCode.noRegistrar) throw error;
    });
    const home = (await user.state())?.home;
    if (home !== undefined) return network.addressOf(home);
    throw new OperationError(
      ErrorCode.noRegistrar,
      `no registrar has announced itself within ${timeoutMs} ms`,
    );
  } finally {
    await user.close();
  }
}
