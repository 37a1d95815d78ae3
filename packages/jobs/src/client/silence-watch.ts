import { maxKeepMs } from '../conversation.ts';
import { Wakeup } from './wakeup.ts';

/** Time between two looks at the sessions. */
const lookIntervalMs = 250;
/** Elements give a sign of life every two seconds, so a shorter silence says nothing. */
const leastSilenceMs = 2_500;
/** The run says that it waits when nobody has answered for this time. */
const tellAfterMs = 8_000;
/** Time in which a machine has to greet a new session: a quarter of `keepMs`, within these limits. */
const probeMs = { min: 500, max: 2_500 };
/** Probes in a row that a machine has to miss. One is not enough just after an outage, when addresses are still being resolved. */
const leastMisses = 2;
/** Machines that are asked at once whether the network works. */
const maxWitnesses = 8;
/** TCP doubles its pauses during an outage, up to this time (RFC 6298 section 2.5, as Linux has it). */
const maxRetransmissionPauseMs = 120_000;
/** A session that stays silent for so much longer, although its machine answers, is broken: this side has a new address, for example. */
const recoveryMs = 30_000;

/** `silent`: for `keepMs`, but perhaps this side is cut off. `lost`: other machines answer, and this one does not. */
export type Contact = 'heard' | 'silent' | 'lost';

/** A session that runs a job. */
export interface Watched {
  readonly elementId: number;
  readonly silentMs: number;
  /** Ends it as silent. */
  giveUp(): void;
}

interface Surroundings {
  /** The elements of the pool, as far as they are known. */
  readonly members: () => readonly number[];
  /** The same, with those that have left it lately. */
  readonly known: () => readonly number[];
  /** Whether an element greets a new session in time. */
  readonly greets: (elementId: number, withinMs: number) => Promise<boolean>;
  readonly tell: (text: string) => void;
}

interface Entry {
  readonly onChange: (contact: Contact) => void;
  contact: Contact;
  /** How long it had been silent when its machine began to answer again. */
  outageMs?: number | undefined;
}

/** What the probes of a silent machine have shown. */
interface Examination {
  /** No machine at all has answered. */
  isCutOff: boolean;
  isReachable: boolean;
  /** Probes in a row that it has missed while the network worked. */
  misses: number;
  /** It is not lost before this silence, because there was an outage. */
  patienceMs: number;
}

/**
 * Tells a machine that is gone from an outage of the user's own network, which is no reason to run anything again.
 *
 * It opens further sessions to a silent machine and to some others, and only waits for their greetings. The machine is lost if it misses
 * two greetings in a row while another one answers. If that one was silent too, the machine first gets as long again, for TCP to resume.
 */
export class SilenceWatch {
  readonly #keepMs: number;
  readonly #probeMs: number;
  /** Probes begin so early that their verdict is there after `keepMs` at the latest. */
  readonly #suspectMs: number;
  readonly #around: Surroundings;
  readonly #sessions = new Map<Watched, Entry>();
  readonly #examinations = new Map<number, Examination>();
  readonly #timer = setInterval(() => this.#look(), lookIntervalMs).unref();
  #witness: Promise<number | undefined> | undefined;
  #asked = 0;
  #hasTold = false;

  constructor(keepMs: number, around: Surroundings) {
    this.#keepMs = keepMs;
    this.#probeMs = Math.min(Math.max(keepMs / 4, probeMs.min), probeMs.max);
    const verdictMs = leastMisses * this.#probeMs + lookIntervalMs;
    this.#suspectMs = Math.max(Math.min(keepMs - verdictMs, 2 * leastSilenceMs), leastSilenceMs);
    this.#around = around;
  }

  /** Some machine is silent, so that the members of the pool should be known. */
  get isProbing(): boolean {
    return this.#examinations.size > 0;
  }

  /** Watches a session until `work` is over. */
  async during<T>(session: Watched, work: Promise<T>, onChange: Entry['onChange']): Promise<T> {
    this.#sessions.set(session, { onChange, contact: 'heard' });
    try {
      return await work;
    } finally {
      this.#sessions.delete(session);
    }
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#sessions.clear();
  }

  #look(): void {
    let isWaiting = false;
    for (const [session, entry] of this.#sessions) {
      const { elementId, silentMs } = session;
      if (silentMs >= this.#suspectMs && !this.#examinations.has(elementId)) void this.#examine(elementId);
      const found = silentMs < this.#suspectMs ? undefined : this.#examinations.get(elementId);
      entry.outageMs = found?.isReachable === true ? (entry.outageMs ?? silentMs) : undefined;
      const { outageMs = Infinity } = entry;
      const isOverdue = found !== undefined && silentMs >= this.#keepMs;
      if (isOverdue && silentMs > resumedBy(outageMs) + recoveryMs) session.giveUp();
      const isLost = isOverdue && found.misses >= leastMisses && silentMs > found.patienceMs;
      const contact = isLost ? 'lost' : isOverdue ? 'silent' : 'heard';
      isWaiting ||= found?.isCutOff === true && silentMs >= tellAfterMs;
      if (contact !== entry.contact) entry.onChange((entry.contact = contact));
    }
    if (isWaiting && !this.#hasTold)
      this.#around.tell(
        `waiting: no machine answers. If only the network is away, their jobs go on for up to ${maxKeepMs / 60_000} minutes`,
      );
    this.#hasTold = isWaiting || (this.#hasTold && this.isProbing);
  }

  async #examine(elementId: number): Promise<void> {
    const found: Examination = { isCutOff: false, isReachable: false, misses: 0, patienceMs: 0 };
    const silences = (isOwn = true): readonly number[] =>
      [...this.#sessions.keys()]
        .filter((session) => (session.elementId === elementId) === isOwn)
        .map(({ silentMs }) => silentMs);
    const others = silences(false);
    /** The machines that were known when all seemed to be silent. */
    let cutOff = others.length > 0 && Math.min(...others) >= leastSilenceMs ? this.#around.known() : [];
    this.#examinations.set(elementId, found);
    while (Math.max(...silences()) >= this.#suspectMs) {
      const pause = new Wakeup().wait(this.#probeMs);
      const known = this.#around.known();
      const witness = await this.#findWitness();
      // It was an outage if one of those is back. Through ssh a probe uses the old connection, which may not have resumed yet.
      if (witness !== undefined && cutOff.includes(witness))
        found.patienceMs = resumedBy(Math.max(0, ...silences()));
      cutOff = witness === undefined ? known : [];
      const greets = witness !== undefined && (await this.#around.greets(elementId, this.#probeMs));
      found.isReachable = greets || Math.min(...silences()) < this.#suspectMs;
      found.isCutOff = witness === undefined && !found.isReachable;
      found.misses = witness !== undefined && !found.isReachable ? found.misses + 1 : 0;
      await pause;
    }
    this.#examinations.delete(elementId);
  }

  /** @returns a machine that answers. Only that shows that the network works: a registrar may be on this side of the outage. */
  #findWitness(): Promise<number | undefined> {
    this.#witness ??= new Promise<number | undefined>((resolve) => {
      const answers = this.#witnesses().map(async (elementId) => {
        if (await this.#around.greets(elementId, this.#probeMs)) resolve(elementId);
      });
      void Promise.all(answers).then(() => resolve(undefined));
    }).finally(() => (this.#witness = undefined));
    return this.#witness;
  }

  /** Machines that are heard come first, and the others take turns. */
  #witnesses(): readonly number[] {
    const sessions = [...this.#sessions.keys()];
    const all = [...new Set([...this.#around.members(), ...sessions.map(({ elementId }) => elementId)])];
    const first = (maxWitnesses * this.#asked++) % all.length;
    const heard = sessions
      .filter(({ silentMs }) => silentMs < leastSilenceMs)
      .map(({ elementId }) => elementId);
    return [...new Set([...heard, ...all.slice(first), ...all.slice(0, first)])].slice(0, maxWitnesses);
  }
}

/** The longest silence of a TCP connection after an outage of this length. */
const resumedBy = (outageMs: number): number => outageMs + Math.min(outageMs, maxRetransmissionPauseMs);
