import { randomBytes } from 'node:crypto';
import {
  type Association,
  type AssociationHandler,
  type Endpoint,
  isLoopback,
  isWildcard,
} from '@rserpool/pool-engine';
import type { Log } from '@rserpool/pool';
import { type HostAndPort, hostAndPortText } from '@rserpool/pool/internal';
import { addressesFor } from '@rserpool/transport';
import { elementLetters } from '@rserpool/live-page/cast';
import type { Cause } from '@rserpool/live-page/events';
import type { Verb } from '@rserpool/live-page/view';
import type { Component, Phase } from './demo-component.ts';
import { endLimitMs, localElementNames } from './demo-network.ts';
import type { DemoPool } from './demo-order.ts';
import type { DemoStep } from './demo-progress.ts';
import type { DemoRecord } from './demo-record.ts';
import { type Invitation, secretBytes } from './invitation.ts';
import {
  elementsPerMachine,
  type FromMachine,
  fromMachine,
  linkHandler,
  linkVersion,
  openLinkNetwork,
  send,
} from './machine-link.ts';

const guestNames = elementLetters.slice(localElementNames.length);
const maxMachines = Math.floor(guestNames.length / elementsPerMachine);

/** An element on another machine, as that machine has described it last. */
class RemoteComponent implements Component {
  readonly name: string;
  readonly machine: string;
  phase: Phase = 'off';
  readonly #link: Association;

  constructor(name: string, machine: string, link: Association) {
    this.name = name;
    this.machine = machine;
    this.#link = link;
  }

  act(verb: Verb, cause?: Cause): void {
    send(this.#link, { type: 'deed', verb, who: this.name, why: cause?.why });
  }
}

interface Machine {
  readonly address: string;
  readonly link: Association;
  readonly gone: Promise<void>;
  /** None before it is welcome. */
  elements: readonly RemoteComponent[];
}

/** Lets other machines join the demo, and passes on what visitors do to their elements. */
export class JoinedMachines {
  readonly #machines = new Set<Machine>();
  readonly #record: DemoRecord;
  readonly #secret = randomBytes(secretBytes).toString('hex');
  #endpoint: Endpoint | undefined;
  /** While machines can join. */
  #offer: { readonly pool: DemoPool; readonly ports: number[] } | undefined;

  constructor(record: DemoRecord) {
    this.#record = record;
  }

  get components(): readonly Component[] {
    const elements = [...this.#machines].flatMap((machine) => machine.elements);
    return elements.sort((left, right) => left.name.localeCompare(right.name));
  }

  /**
   * @param at a wildcard stands for the address of the default route: the pool needs one that it can tell others
   * @param onRefused is called for each connection that has not proved the secret
   * @returns an invitation with an IP address
   * @throws Error if it cannot listen there
   */
  async listen(at: HostAndPort, onRefused: (step: DemoStep) => void): Promise<Invitation> {
    const host = isWildcard(at.host) ? addressesFor(at.host).find((own) => !isLoopback(own)) : at.host;
    if (host === undefined) throw new Error('--invite: this machine is in no network that others could join');
    const log: Log = (_level, event, { address, text } = {}) => {
      if (event === 'connection refused')
        onRefused({ type: 'refused', address: String(address), reason: String(text) });
    };
    const network = await openLinkNetwork(this.#secret, log);
    const local = await network.resolve(hostAndPortText({ host, port: at.port }), '--invite-at', 'any port');
    this.#endpoint = await network.transport.listen(local, (link) => this.#accept(link));
    const { addresses, port } = this.#endpoint.local;
    return { host: addresses[0] ?? host, port, secret: this.#secret };
  }

  /** Machines can join from now on. @param registrars their ASAP addresses */
  offer(pool: DemoPool, registrars: readonly string[]): void {
    this.#offer = { pool, ports: registrars.map((address) => Number(/:(\d+)(?:\?.*)?$/.exec(address)?.[1])) };
  }

  /** Asks all machines to leave, and waits until they have. */
  async close(): Promise<void> {
    this.#offer = undefined;
    const machines = [...this.#machines];
    for (const { link } of machines) send(link, { type: 'end' });
    const limit = setTimeout(() => this.#endpoint?.close(), endLimitMs + 1_000);
    await Promise.all(machines.map(({ gone }) => gone));
    clearTimeout(limit);
    this.#endpoint?.close();
  }

  #accept(link: Association): AssociationHandler {
    let onGone = (): void => undefined;
    const gone = new Promise<void>((resolve) => (onGone = resolve));
    const machine: Machine = { address: link.remote.addresses[0] ?? '', link, gone, elements: [] };
    this.#machines.add(machine);
    return linkHandler(fromMachine, {
      onMessage: (message) => this.#onMessage(machine, message),
      onDown: (reason) => {
        this.#machines.delete(machine);
        const elements = machine.elements.map(({ name }) => name);
        if (elements.length > 0)
          this.#record.add(machine.address, { type: reason === 'closed' ? 'left' : 'lost', elements });
        onGone();
      },
    });
  }

  #onMessage(machine: Machine, message: FromMachine | undefined): void {
    if (message?.type === 'hello' && machine.elements.length === 0) {
      const reason = this.#welcome(machine, message);
      if (reason === undefined) return;
      send(machine.link, { type: 'refused', reason });
      machine.link.close();
      return;
    }
    const element = machine.elements.find(({ name }) => message?.type === 'change' && name === message.who);
    if (element === undefined || message?.type !== 'change') return machine.link.abort();
    element.phase = message.phase;
    this.#record.onChange(element, message.event);
  }

  /** @returns why the machine cannot join */
  #welcome(machine: Machine, hello: FromMachine & { readonly type: 'hello' }): string | undefined {
    const { address, link } = machine;
    if (hello.version !== linkVersion) return 'it runs another version of rserpool';
    if (this.#offer === undefined) return 'it is ending';
    if (hello.address !== address)
      return `it sees this machine as ${address} and not as ${hello.address}: behind NAT, clients cannot reach the servers`;
    const taken = this.components.map(({ name }) => name);
    const elements = guestNames.filter((name) => !taken.includes(name)).slice(0, elementsPerMachine);
    if (elements.length < elementsPerMachine)
      return `${maxMachines} machines have joined, which is the limit`;
    machine.elements = elements.map((name) => new RemoteComponent(name, address, link));
    send(link, { type: 'welcome', elements, ...this.#offer });
    this.#record.add(address, { type: 'joined', elements });
    return undefined;
  }
}
