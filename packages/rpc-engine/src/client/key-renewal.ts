import type { SelectedElement, Timer } from '@rserpool/pool-engine';
import type { CallClientOptions } from './client-options.ts';
import type { ServerLink } from './server-link.ts';
import type { ServerLinks } from './server-links.ts';

/** Cookies that are renewed at the same time, and sessions that are looked at in one turn. */
const renewalsAtOnce = 64;
const sessionsOfTurn = 5_000;
/** Pause when the pool has no server. */
const retryDelayMs = 1_000;

/** A session that has a cookie. */
export interface SealedSession {
  readonly sealedBy: string | undefined;
  readonly openCalls: number;
  renew(link: ServerLink, onEnd: () => void): void;
}

/**
 * Keeps idle sessions alive while their pool replaces its key. Keys change when servers restart, so whenever one leaves, the client looks at the
 * keys of another. If that one has several, it gets each cookie that was not sealed with its first. A link that is closed for lack
 * of calls counts as one that has left, since the client would not hear when its server does.
 */
export class KeyRenewal {
  readonly #options: CallClientOptions;
  readonly #links: ServerLinks;
  /** Weak, since applications drop sessions without closing them. */
  #sessions: WeakRef<SealedSession>[] = [];
  #compactAt = 1_024;
  #phase: 'idle' | 'looking' | 'renewing' | 'stopped' = 'idle';
  #timer: Timer | undefined;
  /** Counts the passes over all sessions. Only the last one goes on. */
  #pass = 0;
  #spare: SelectedElement | undefined;

  constructor(options: CallClientOptions, links: ServerLinks) {
    this.#options = options;
    this.#links = links;
  }

  get isBusy(): boolean {
    return this.#phase === 'looking' || this.#phase === 'renewing';
  }

  add(session: SealedSession): void {
    if (this.#sessions.push(new WeakRef(session)) < this.#compactAt) return;
    this.#sessions = this.#sessions.filter((known) => known.deref() !== undefined);
    this.#compactAt = 2 * this.#sessions.length + 1_024;
  }

  /** The server that the policy has selected only for a look at its keys. The next session that moves takes that turn. */
  takeSpare(exclude: ReadonlySet<number>): SelectedElement | undefined {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare && this.#links.usable.has(spare.elementId) && !exclude.has(spare.elementId)
      ? spare
      : undefined;
  }

  onServerLeft(): void {
    if (this.#sessions.length > 0) this.#enter('looking', 0, () => this.#look(true));
  }

  onServer(link: ServerLink): void {
    if ((link.welcome?.keys.length ?? 0) > 1)
      this.#enter('renewing', 0, () => this.#renew(link, this.#sessions.values()));
    else if (this.#phase === 'looking') this.#enter('idle');
  }

  stop(): void {
    this.#enter('stopped');
  }

  #enter(phase: 'idle' | 'looking' | 'renewing' | 'stopped', delayMs = 0, next?: () => void): void {
    if (this.#phase === 'stopped') return;
    this.#phase = phase;
    this.#pass++;
    this.#timer?.cancel();
    this.#timer = next && this.#options.host.setTimer(delayMs, next);
    if (phase === 'idle') this.#links.closeLeft();
  }

  #look(avoidsFailed: boolean): void {
    const links = this.#links;
    const pass = this.#pass;
    const useKnown = (): boolean => {
      const known = links.open.at(-1);
      if (known?.isReady === true) this.onServer(known);
      return known !== undefined;
    };
    if (useKnown()) return;
    this.#options.selector.select(
      this.#options.poolHandle,
      (selected) => {
        if (pass !== this.#pass || useKnown()) return;
        if (selected.ok && links.linkTo(selected.element) !== undefined) this.#spare = selected.element;
        else this.#enter('idle', retryDelayMs, () => this.#look(false));
      },
      { exclude: links.excluded([], avoidsFailed) },
    );
  }

  #renew(link: ServerLink, sessions: Iterator<WeakRef<SealedSession>, undefined>): void {
    const [, ...older] = link.welcome?.keys ?? [];
    const due: SealedSession[] = [];
    let isLast = false;
    for (let seen = 0; seen < sessionsOfTurn && due.length < renewalsAtOnce && !isLast; seen++) {
      const { done = false, value } = sessions.next();
      const session = value?.deref();
      isLast = done;
      if (session?.sealedBy !== undefined && older.includes(session.sealedBy)) due.push(session);
    }
    const pass = this.#pass;
    let open = 1;
    const onEnd = (): void => {
      if (--open > 0 || pass !== this.#pass) return;
      if (isLast) this.#enter('idle');
      else this.#enter('renewing', 0, () => this.#renew(link, sessions));
    };
    for (const session of due) {
      if (session.openCalls > 0) continue; // its turn comes when its own server is gone
      open++;
      session.renew(link, onEnd);
    }
    onEnd();
  }
}
