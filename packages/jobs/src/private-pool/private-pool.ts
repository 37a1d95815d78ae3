import { randomInt } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import type { PoolMember, SelectedElement } from '@rserpool/pool-engine';
import { ErrorCode, NodeHost, PoolUser, RSerPoolError, Session, silent } from '@rserpool/pool';
import type { PoolElementParameter, PoolUserOptions, ResolveOptions } from '@rserpool/pool';
import { poolHandle, printable } from '@rserpool/wire';
import { maxKeepMs } from '../conversation.ts';
import { placeOf } from './channel.ts';
import type { Link } from './link.ts';

/** The first machine waits this long for the others, since it would otherwise get all jobs of a short run. */
const companyMs = 300;

/** Brings machines to a private pool. */
export interface MachineSource {
  /** Called whenever the run looks for machines. */
  start(): void;
  /** A machine is expected any moment. */
  readonly isStarting: boolean;
  /** Logins with questions for the user. The first jobs wait for them. */
  readonly asking?: number;
  /** The names of those that should be there. */
  readonly expected: readonly string[];
  /** Why the pool has no machine. @throws RSerPoolError no-element if none will come */
  whyNone(): string;
  close(): Promise<void>;
}

interface Run {
  readonly tmpdir?: string | undefined;
  readonly tell: (text: string) => void;
}

interface Worker {
  readonly link: Link;
  readonly element: PoolElementParameter;
  readonly slots: number;
  obstacle?: string | undefined;
}

/**
 * A pool that only one run knows. It needs no registrar, because its members are the workers at the ends of the run's own links.
 * To the rest of the run it is a pool user like any other.
 */
export class PrivatePool extends PoolUser {
  source: MachineSource | undefined;
  readonly #run: Run;
  readonly #workers = new Map<number, Worker>();
  readonly #sessions = new Set<Session>();
  readonly #changes = new EventEmitter();
  readonly #host = new NodeHost(silent);
  #hasBegun = false;
  /** The machines of the registrars, if the run uses them too. A registrar that is slow must not hold up the run's own. */
  readonly #shared: { members: readonly PoolMember[]; isAsking: boolean } | undefined;

  /** @param shared how to reach registrars, whose pool the run uses beside its own */
  constructor(run: Run, shared?: PoolUserOptions) {
    super(shared ?? { environment: false });
    this.#run = run;
    this.#shared = shared && { members: [], isAsking: false };
  }

  /**
   * The worker at the end of a link is a member from its first word until the link ends, except while it is silent or sick.
   * @param terms what logs call its machine, and how many jobs it runs at a time
   */
  admit(link: Link, terms: (host: string, cpus: number) => { name: string; slots: number }): void {
    const id = randomInt(1, 2 ** 32);
    link.on('note', (note) => {
      const worker = this.#workers.get(id);
      if (note.type === 'obstacle' && worker !== undefined) worker.obstacle = note.text;
      if (note.type === 'notice') this.#run.tell(`${link.name} ${printable(note.text)}`);
      if (note.type === 'hello') {
        const { name, slots } = terms(printable(note.host), note.cpus);
        link.name = name;
        link.tell({ type: 'start', name, slots, tmpdir: this.#run.tmpdir });
        this.#workers.set(id, { link, element: elementOf(id, name), slots });
      }
      this.changed();
    });
    link.on('overdue', () => this.changed()).on('end', () => this.#workers.delete(id));
  }

  /** Wakes those who wait for a member. */
  changed(): void {
    this.#changes.emit('change');
  }

  /** The least used come first. @throws RSerPoolError unknown-pool, with the reason, if there is none; no-element if none will come */
  override async members(
    pool: string,
    options: ResolveOptions = {},
    failing?: ReadonlySet<number>,
  ): Promise<readonly PoolMember[]> {
    this.source?.start();
    this.#askRegistrars(pool, options, failing);
    const haveAllCome = (): boolean => this.source?.isStarting !== true;
    await this.#until(() => this.#usable.length > 0 || haveAllCome(), options);
    if (!this.#hasBegun) await this.#until(haveAllCome, { ...options, timeoutMs: companyMs });
    while (!this.#hasBegun && this.source?.asking) await this.#until(haveAllCome, options);
    this.#hasBegun = true;
    const own = this.#usable.map(({ element }): PoolMember => ({ element, standing: 'listed' }));
    const members = [...own, ...(this.#shared?.members ?? [])];
    if (members.length > 0) return members;
    const sick = [...this.#workers.values()].find(({ obstacle }) => obstacle !== undefined);
    const why = sick ? `${sick.link.name} ${printable(sick.obstacle ?? '')}` : this.source?.whyNone();
    throw new RSerPoolError(ErrorCode.unknownPool, why ?? 'no machine has come');
  }

  /** Gives the members once, when all have had their chance to come. Those that have not come are listed too, and cannot be reached. */
  override async *watch(
    _pool: string,
    options: Pick<ResolveOptions, 'signal'> = {},
  ): AsyncGenerator<readonly PoolElementParameter[], undefined> {
    this.source?.start();
    await this.#until(() => this.source?.isStarting !== true, options);
    const workers = [...this.#workers.values()];
    yield (this.source?.expected ?? []).map(
      (name) => workers.find(({ link }) => link.name === name)?.element ?? elementOf(0, name),
    );
  }

  override newSession(...[pool, options, search]: Parameters<PoolUser['newSession']>): Promise<Session> {
    const { first } = search;
    const isShared = this.#shared?.members.some(({ element }) => element.elementId === first?.elementId);
    if (first === undefined || isShared === true) return super.newSession(pool, options, search);
    const { signal, ...behaviour } = options;
    const link = this.#workers.get(first.elementId)?.link;
    const session = new Session(
      // A link leads only to its own worker, which does not know the name of the run's pool.
      { host: this.#host, poolHandle: poolHandle(pool), ...behaviour, usesNotices: false },
      attemptsAt(first, link),
      signal,
    );
    if (link === undefined) session.abort();
    this.#sessions.add(session);
    session.onClose = () => this.#sessions.delete(session);
    return Promise.resolve(session);
  }

  override get sessions(): ReadonlySet<Session> {
    return new Set([...super.sessions, ...this.#sessions]);
  }

  /** Sends the workers away. */
  override async close(): Promise<void> {
    for (const session of this.#sessions) session.abort();
    await Promise.all([this.source?.close(), super.close()]);
  }

  get #usable(): readonly Worker[] {
    const load = ({ link, slots }: Worker): number => link.sessions / slots;
    return [...this.#workers.values()]
      .filter(({ link, obstacle }) => !link.isOverdue && obstacle === undefined)
      .sort((one, other) => load(one) - load(other));
  }

  #askRegistrars(pool: string, options: ResolveOptions, failing: ReadonlySet<number> | undefined): void {
    const shared = this.#shared;
    if (shared === undefined || shared.isAsking) return;
    shared.isAsking = true;
    void super
      .members(pool, options, failing)
      .catch(() => []) // the pool user logs it
      .then((members) => Object.assign(shared, { members, isAsking: false }));
  }

  /** Resolves when the condition holds, or the time is over. @throws RSerPoolError aborted */
  async #until(holds: () => boolean, { signal, timeoutMs = maxKeepMs }: ResolveOptions): Promise<void> {
    if (holds()) return;
    const time = { isOver: false };
    const timer = setTimeout(() => {
      time.isOver = true;
      this.changed();
    }, timeoutMs);
    try {
      while (!holds() && !time.isOver) await once(this.#changes, 'change', { signal });
    } catch (cause) {
      throw new RSerPoolError(ErrorCode.aborted, 'the run was aborted', { cause });
    } finally {
      clearTimeout(timer);
    }
  }
}

const elementOf = (elementId: number, name: string): PoolElementParameter => ({
  elementId,
  userTransport: placeOf(name),
  homeRegistrarId: 0,
  registrationLifeMs: maxKeepMs,
  policy: { name: 'round-robin' },
});

/** For a session that knows only one element, and reaches it through a link. */
function attemptsAt(
  element: SelectedElement,
  link: Link | undefined,
): ConstructorParameters<typeof Session>[1] {
  const nothing = (): void => undefined;
  return {
    what: link?.name ?? 'a machine',
    obstacle: { code: ErrorCode.noElement, event: 'no element answers', text: 'its connection has ended' },
    found: nothing,
    selector: {
      select: (_pool, onResult, { exclude }) => {
        const isThere = link !== undefined && !exclude.has(element.elementId);
        onResult(isThere ? { ok: true, element } : { ok: false, reason: 'no-element' });
        return { cancel: nothing };
      },
      prepare: nothing,
      reportFailure: nothing,
    },
    connect: (_remote, handler) => {
      if (link === undefined) throw new Error('an element without a link is never selected');
      return link.connect(handler);
    },
  };
}
