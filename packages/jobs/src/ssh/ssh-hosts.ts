import { addAbortListener, setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { backOffMs } from '@rserpool/pool-engine';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { printable } from '@rserpool/wire';
import { Turns } from '../client/turns.ts';
import { hasCode } from '../errors.ts';
import { Link } from '../private-pool/link.ts';
import type { MachineSource, PrivatePool } from '../private-pool/private-pool.ts';
import { isThisMachine } from './logins.ts';
import type { Login } from './logins.ts';
import { NodeUploads } from './node-upload.ts';
import { WorkerStart } from './worker-start.ts';
import type { Failure, StartOptions } from './worker-start.ts';

/** Between two logins at a host that is away. */
const retryMs = { min: 1_000, max: 30_000 };
/** A first login that takes longer is mentioned. */
const slowLoginMs = 5_000;
/** A worker has this time to greet. If it then works, its host's earlier failures are forgotten. */
const steadyMs = 60_000;
/** By default, sshd drops logins while 10 others are under way. A login that takes longer than `turnMs` makes way, as its host may be off. */
const crowd = { atOnce: 8, turnMs: 2_000, maxDrops: 4 };

export interface SshOptions {
  readonly logins: readonly Login[];
  /** Path of the bundled worker. */
  readonly worker: string;
  /** Shell code, for logins without a command of their own. Default `ssh`. */
  readonly command?: string | undefined;
  /** Path of Node on the hosts. Default: the first that is new enough, or else ours. */
  readonly node?: string | undefined;
  /** Least time between two logins. */
  readonly delayMs?: number | undefined;
  /** If ssh could ask at a terminal: variables with which it dies instead. Such a login is then repeated alone. */
  readonly mute?: (() => NodeJS.ProcessEnv | undefined) | undefined;
  /** The run survives SIGHUP, so its ssh must too. */
  readonly ignoresHangUp?: boolean | undefined;
  /** Has to keep all output off the terminal until the login is over. */
  readonly onQuestion?: ((login: Promise<unknown>) => void) | undefined;
}

type HostOptions = SshOptions & Pick<StartOptions, 'tmpdir'>;

interface Host {
  readonly login: Login;
  /** `starting` only during the first login. */
  state: 'starting' | 'working' | 'away' | 'given up';
  hasWorked: boolean;
  /** Logins since it has last worked for some time. */
  attempts: number;
  /** The last thing that was said about it. */
  said?: string;
}

const failureOf = (thrown: unknown): Failure => ({
  text: `has failed: ${messageOf(thrown)}`,
  isLasting: !hasCode(thrown, 'EMFILE', 'ENFILE', 'EAGAIN', 'ENOMEM'),
});

/** Keeps a worker on each host, and starts it again when the host comes back. */
export class SshHosts implements MachineSource {
  readonly #pool: PrivatePool;
  readonly #options: HostOptions;
  readonly #slotsOf: (cpus: number) => number;
  readonly #tell: (text: string) => void;
  readonly #hosts: readonly Host[];
  readonly #closing = new AbortController();
  readonly #turns = { logins: new Turns(crowd.atOnce), terminal: new Turns() };
  /** Logins that have the terminal, or wait for it. */
  asking = 0;
  /** Still used when the terminal is gone: ssh would then try empty passwords, which locks accounts. */
  #lastMute: NodeJS.ProcessEnv | undefined;
  #nextLoginAtMs = 0;
  #ended: Promise<unknown> | undefined;

  constructor(
    pool: PrivatePool,
    options: HostOptions,
    slotsOf: (cpus: number) => number,
    tell: (text: string) => void,
  ) {
    this.#pool = pool;
    this.#options = options;
    this.#slotsOf = slotsOf;
    this.#tell = tell;
    this.#hosts = options.logins.map((login) => ({
      login,
      state: 'starting',
      hasWorked: false,
      attempts: 0,
    }));
    setMaxListeners(0, this.#closing.signal); // each host has one
  }

  get isStarting(): boolean {
    return this.#hosts.some(({ state }) => state === 'starting');
  }

  get expected(): readonly string[] {
    return this.#hosts.map(({ login }) => login.name);
  }

  start(): void {
    if (this.#ended !== undefined || this.#closing.signal.aborted) return;
    const { worker, command = 'ssh', node, tmpdir, ignoresHangUp = false } = this.#options;
    const packedWorker = gzipSync(readFileSync(worker), { level: 1 });
    const options = { packedWorker, command, node, tmpdir, ignoresHangUp, uploads: new NodeUploads() };
    this.#ended = Promise.all(this.#hosts.map((host) => this.#keep(host, options)));
  }

  /** A run waits for hosts that it has lost, but not for those that it has never had: their names are probably wrong. */
  whyNone(): string {
    if (this.isStarting) return 'no login has succeeded yet';
    if (this.#hosts.some(({ hasWorked }) => hasWorked)) return 'all hosts are away, and are tried again';
    throw new RSerPoolError(ErrorCode.noElement, 'no host can run jobs');
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#ended;
  }

  async #keep(host: Host, options: StartOptions): Promise<void> {
    for (;;) {
      const { text, isLasting, kind } = await this.#visit(host, options).catch(failureOf);
      if (this.#closing.signal.aborted) return;
      if (host.state !== 'starting' || kind !== 'dropped' || host.attempts >= crowd.maxDrops) {
        // A machine that is starting refuses logins for a moment, and may not have mounted its Node.
        if (host.state !== 'given up') host.state = isLasting && !host.hasWorked ? 'given up' : 'away';
        this.#say(host, text);
        this.#pool.changed();
      }
      if (host.state === 'given up') return;
      await this.#pause(isLasting ? retryMs.max : backOffMs(retryMs, host.attempts++));
    }
  }

  /** Logs in, and resolves when that ssh has ended. */
  async #visit(host: Host, options: StartOptions): Promise<Failure> {
    const { login } = await this.#turns.logins.take(async () => {
      await this.#turns.terminal.take(() => Promise.resolve()); // an answer may also serve this login
      const atMs = Math.max(performance.now(), this.#nextLoginAtMs);
      this.#nextLoginAtMs = atMs + (this.#options.delayMs ?? 0);
      await this.#pause(Math.max(0, atMs - performance.now()));
      const begun = { login: this.#logIn(host, options) };
      await Promise.race([begun.login, this.#pause(crowd.turnMs)]);
      return begun;
    });
    const start = await login;
    const hasLostTerminal = this.#lastMute !== undefined && this.#options.mute?.() === undefined;
    const failure = await start.loggedIn;
    if (hasLostTerminal && failure?.kind === 'question')
      return {
        text: `${failure.text}. If its login needs a password, the run has no terminal left to ask for it`,
        isLasting: true,
      };
    const link = await start.connect((text) => this.#say(host, text));
    if (!(link instanceof Link)) return link;
    this.#admit(host, link, start);
    const steady = setTimeout(() => {
      if (host.state === 'working') host.attempts = 0;
      else start.stop({ text: `has not answered for ${steadyMs / 1_000} seconds`, isLasting: false });
    }, steadyMs);
    return start.ended.finally(() => clearTimeout(steady));
  }

  /** Resolves when ssh has no more questions. */
  async #logIn(host: Host, options: StartOptions): Promise<WorkerStart> {
    const mute = isThisMachine(host.login) ? undefined : this.#options.mute?.();
    this.#lastMute = mute ?? this.#lastMute;
    const first = await this.#start(host, options, this.#lastMute);
    const slow = setTimeout(
      () => host.state === 'starting' && this.#say(host, 'has not answered yet'),
      slowLoginMs,
    );
    const failure = await first.loggedIn.finally(() => clearTimeout(slow));
    if (mute === undefined || failure?.kind !== 'question') return first;
    this.asking++;
    return this.#turns.terminal.take(async () => {
      const start = await this.#start(host, options).catch((thrown: unknown) => {
        this.asking--;
        throw thrown;
      });
      this.#tell(`logging in to ${host.login.name}`);
      this.#options.onQuestion?.(start.loggedIn);
      // Questions that nobody answers must not hold up the other hosts again and again.
      const isIgnored = (await start.loggedIn)?.kind === 'silence';
      if (isIgnored && this.#hosts.some(({ state }) => state === 'working')) host.state = 'given up';
      this.asking--;
      this.#pool.changed();
      return start;
    });
  }

  /** @throws if the hosts are closed, or no process can be started */
  async #start({ login }: Host, options: StartOptions, mute?: NodeJS.ProcessEnv): Promise<WorkerStart> {
    this.#closing.signal.throwIfAborted();
    const start = await WorkerStart.begin(login, options, mute);
    const listener = addAbortListener(this.#closing.signal, () => start.stop());
    void start.ended.then(() => listener[Symbol.dispose]());
    return start;
  }

  #pause(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#closing.signal }).catch(() => undefined); // it was closed
  }

  #admit(host: Host, link: Link, start: WorkerStart): void {
    const { name, cpus: givenCpus } = host.login;
    this.#pool.admit(link, (_host, cpus) => {
      if (host.said !== undefined) this.#say(host, host.hasWorked ? 'is back' : 'has joined');
      host.state = 'working';
      host.hasWorked = true;
      return { name, slots: this.#slotsOf(givenCpus ?? cpus) };
    });
    link.on('note', (note) => {
      if (note.type === 'obstacle') this.#say(host, printable(note.text ?? 'is back'));
    });
    link.on('overdue', (isOverdue) => {
      if (host.state !== 'working') return; // the worker is still on its way
      this.#say(host, isOverdue ? 'does not answer' : 'is back');
      // With no job to lose, a new connection finds a host sooner than one whose packets were dropped.
      if (isOverdue && link.sessions === 0) start.stop({ text: 'does not answer', isLasting: false });
    });
  }

  #say(host: Host, text: string): void {
    if (text !== host.said) this.#tell(`${host.login.name} ${text}`);
    host.said = text;
  }
}
