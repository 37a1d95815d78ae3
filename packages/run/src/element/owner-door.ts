import { randomBytes, randomInt } from 'node:crypto';
import { endianness } from 'node:os';
import { plainCookies } from '@rserpool/core';
import { Network, ServedSession, silent } from '@rserpool/pool';
import type { PoolElement, PoolElementParameter } from '@rserpool/pool';
import { poolHandle } from '@rserpool/wire';
import { readText } from './process-table.ts';

/*
 * Users of format version 1 know nothing of the owner's key. Linux tells who owns the other end of a TCP connection, but not who has sent a UDP
 * packet. So such a user makes a detour, with means that every session has: a business card sends it to a TCP port, where it gets a ticket as
 * its state cookie, and another card sends it back.
 */

type Transport = PoolElementParameter['userTransport'];

const ticketLifeMs = 10_000;

/** Finds out whether a user of format version 1 is the element's owner. */
export class OwnerDoor {
  readonly #element: PoolElement;
  readonly #pool: string;
  readonly #tickets = new Set<string>();
  #address: Promise<Transport> | undefined;
  /** Users that were sent to the door since one has come. */
  #sent = 0;

  constructor(element: PoolElement, pool: string) {
    this.#element = element;
    this.#pool = pool;
  }

  /** @returns `sent` if the session is over, and its user on the way to the door */
  async identify(session: ServedSession): Promise<'owner' | 'other' | 'sent'> {
    const { userTransport } = this.#element.state;
    if (userTransport.protocol === 'tcp')
      return isOwnConnection(session.peer, userTransport) ? 'owner' : 'other';
    if (session.state !== undefined) {
      const ticket = Buffer.from(session.state).toString();
      if (this.#tickets.delete(ticket)) return 'owner';
      if (ticket === this.#refusal) return 'other';
    }
    // `--on-all` follows no business card. A refusal tells it what to do.
    if (++this.#sent % 5 === 0) return 'other';
    this.#address ??= this.#open().catch((thrown: unknown) => {
      this.#address = undefined; // the next session tries again
      throw thrown;
    });
    sendTo(session, await this.#address);
    return 'sent';
  }

  get #refusal(): string {
    return `not the owner of ${this.#element.id}`;
  }

  async #open(): Promise<Transport> {
    const network = await Network.open({ transport: 'tcp', log: silent });
    const options = { host: network.host, poolHandle: poolHandle(this.#pool), seal: plainCookies };
    const local = await network.resolve('127.0.0.1:0', 'listen', 'any port');
    const endpoint = await network.transport.listen(local, (association) => {
      const session = new ServedSession(association, options);
      queueMicrotask(() => this.#giveTicket(session, endpoint.local));
      return session.handler;
    });
    this.#element.signal.addEventListener('abort', () => endpoint.close());
    return { ...endpoint.local, use: 'data-control' };
  }

  #giveTicket(session: ServedSession, door: Listener): void {
    this.#sent = 0;
    let ticket = this.#refusal;
    if (isOwnConnection(session.peer, door)) {
      ticket = randomBytes(16).toString('hex');
      this.#tickets.add(ticket);
      setTimeout(() => this.#tickets.delete(ticket), ticketLifeMs).unref();
    }
    session.saveState(Buffer.from(ticket));
    sendTo(session, this.#element.state.userTransport);
  }
}

/** With a new identifier each time, because a session avoids the elements that have rejected it. */
function sendTo(session: ServedSession, userTransport: Transport): void {
  const elementId = randomInt(1, 2 ** 32);
  session.recommend([
    {
      elementId,
      userTransport,
      homeRegistrarId: 0,
      registrationLifeMs: ticketLifeMs,
      policy: { name: 'round-robin' },
    },
  ]);
  session.reject();
}

interface Listener {
  readonly addresses: readonly string[];
  readonly port: number;
}

/** Only an established connection counts (state 01): one that is closing is shown as root's. */
function isOwnConnection(peer: string, { addresses: [address = ''], port }: Listener): boolean {
  const connection = `: ${inTable(peer)} ${inTable(`${address}:${port}`)} 01 `;
  const line = readText('/proc/net/tcp')
    .split('\n')
    .find((line) => line.includes(connection));
  return Number(line?.trim().split(/\s+/)[7]) === process.geteuid?.();
}

/** `127.0.0.1:80` is `0100007F:0050`. */
function inTable(endpoint: string): string {
  const [address = '', port] = endpoint.split(':');
  const bytes = Buffer.from(address.split('.').map(Number));
  if (endianness() === 'LE') bytes.reverse();
  return `${bytes.toString('hex')}:${Number(port).toString(16).padStart(4, '0')}`.toUpperCase();
}
