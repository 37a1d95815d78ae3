import { hostAndPortText } from '@rserpool/pool/internal';
import { elementLetters, idOf, kindOf, type Kind, registrarNames, userNames } from '@rserpool/live-page/cast';
import * as z from 'zod';
import { LocalComponent } from './demo-component.ts';
import type { DemoOrder, DemoPool } from './demo-order.ts';
import type { DemoRecord } from './demo-record.ts';

/** The other letters are for machines that join. */
export const localElementNames = elementLetters.slice(0, 5);

/** Time that a process of the demo has for a graceful shutdown. Then it is killed. */
export const endLimitMs = 5000;
/** Time that a user of the demo has for a graceful shutdown. It waits for outstanding replies for up to ten seconds. */
const userEndLimitMs = 12_000;

const oneAddress = z.tuple([z.string()]);
const registrarReady = z.looseObject({ asap: oneAddress, enrp: oneAddress });

export interface DemoNetworkOptions {
  /** The IP address that registrars and elements listen on. */
  readonly host: string;
  readonly pool: DemoPool;
  readonly insecure: boolean;
  readonly pingIntervalMs: number;
  readonly signal: AbortSignal;
}

/** Three registrars, five elements and two users on this machine, each in its own process. */
export class DemoNetwork {
  readonly components: readonly LocalComponent[];
  readonly #options: DemoNetworkOptions;
  readonly #record: DemoRecord;
  /** Of registrars, which get the same ones again when they are started again. */
  readonly #addresses = new Map<string, { readonly asap: string; readonly enrp: string }>();

  constructor(options: DemoNetworkOptions, record: DemoRecord) {
    this.#options = options;
    this.#record = record;
    this.components = [...registrarNames, ...localElementNames, ...userNames].map(
      (name) => new LocalComponent(name, () => this.#order(name), record),
    );
  }

  /** Their ASAP addresses. */
  get registrars(): readonly string[] {
    return Array.from(this.#addresses.values(), ({ asap }) => asap);
  }

  of(kind: Kind): readonly LocalComponent[] {
    return this.components.filter(({ name }) => kindOf(name) === kind);
  }

  /** @throws Error if a process does not start */
  async start(): Promise<void> {
    const { signal } = this.#options;
    // One after the other, so that each knows the addresses of the previous ones.
    for (const registrar of this.of('registrar')) {
      const ready = registrarReady.parse(await registrar.start().waitFor('ready', signal));
      const [[asap], [enrp]] = [ready.asap, ready.enrp];
      this.#addresses.set(registrar.name, { asap, enrp });
    }
    await Promise.all(this.of('element').map((element) => element.start().waitFor('ready', signal)));
    await Promise.all(this.of('user').map((user) => user.start().waitFor('open', signal)));
  }

  /** Lets the users wait for outstanding replies. One that hangs is woken for that. */
  async endUsers(hurry: AbortSignal): Promise<void> {
    const users = this.of('user');
    for (const user of users) if (user.phase === 'hangs') user.act('wake');
    await Promise.all(users.map((user) => user.end(userEndLimitMs, hurry)));
  }

  /** Shuts these components down gracefully. */
  async end(kind: 'element' | 'registrar', hurry: AbortSignal): Promise<void> {
    await Promise.all(this.of(kind).map((component) => component.end(endLimitMs, hurry)));
  }

  #order(name: string): DemoOrder {
    const { host, insecure, pingIntervalMs } = this.#options;
    const pool = { ...this.#options.pool, insecure };
    const { registrars } = this;
    const anyPort = hostAndPortText({ host, port: 0 });
    const kind = kindOf(name);
    if (kind === 'element') return { ...pool, kind, id: idOf(name), listen: anyPort, registrars };
    if (kind === 'user') {
      const firstPicture = this.#record.user(name).pictureNumber + 1;
      return { ...pool, kind, name, registrars, pingIntervalMs, firstPicture };
    }
    const { asap = anyPort, enrp = anyPort } = this.#addresses.get(name) ?? {};
    const peers = [...this.#addresses.values()].flatMap((other) => (other.enrp === enrp ? [] : other.enrp));
    return { ...pool, kind, id: idOf(name), asap, enrp, peers };
  }
}
