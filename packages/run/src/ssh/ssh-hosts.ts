import { setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { backOffMs } from '@rserpool/core';
import { printable } from '@rserpool/wire';
import { ErrorCode, RSerPoolError } from 'rserpool';
import type { Link } from '../private-pool/link.ts';
import type { MachineSource, PrivatePool } from '../private-pool/private-pool.ts';
import type { Login } from './logins.ts';
import { WorkerStart } from './worker-start.ts';
import type { Failure, StartOptions } from './worker-start.ts';

/** Between two logins at a host that is away. */
const retryMs = { min: 1_000, max: 30_000 };
/** A first login that takes longer is mentioned. */
const slowLoginMs = 5_000;
/** Leaves time to type a passphrase. */
const loginLimitMs = 60_000;

export interface SshOptions {
  readonly logins: readonly Login[];
  /** Path of the bundled worker. */
  readonly worker: string;
  /** Shell code, for logins without a command of their own. Default `ssh`. */
  readonly command?: string | undefined;
  /** Path of Node on the hosts. Default: from their PATH. */
  readonly node?: string | undefined;
}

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

/** Keeps a worker on each host, and starts it again when the host comes back. */
export class SshHosts implements MachineSource {
  readonly #pool: PrivatePool;
  readonly #options: SshOptions;
  readonly #slotsOf: (cpus: number) => number;
  readonly #tell: (text: string) => void;
  readonly #hosts: readonly Host[];
  readonly #closing = new AbortController();
  #ended: Promise<unknown> | undefined;

  constructor(
    pool: PrivatePool,
    options: SshOptions,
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
    const { worker, command = 'ssh', node } = this.#options;
    const options = { packedWorker: gzipSync(readFileSync(worker), { level: 1 }), command, node };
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
    const { signal } = this.#closing;
    const isClosed = (): boolean => signal.aborted;
    while (!isClosed()) {
      const { text, isLasting } = await this.#visit(host, options);
      if (isClosed()) return;
      // A machine that is starting refuses logins for a moment, and may not have mounted its Node.
      host.state = isLasting && !host.hasWorked ? 'given up' : 'away';
      this.#say(host, text);
      this.#pool.changed();
      if (host.state === 'given up') return;
      const pauseMs = isLasting ? retryMs.max : backOffMs(retryMs, host.attempts++);
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined); // it was closed
    }
  }

  /** Logs in, and resolves when that ssh has ended. */
  async #visit(host: Host, options: StartOptions): Promise<Failure> {
    const { signal } = this.#closing;
    const start = new WorkerStart(host.login, options, (link) => this.#admit(host, link, start));
    const stop = (): void => start.stop();
    const timers = [
      setTimeout(() => {
        if (host.state === 'starting') this.#say(host, 'has not answered yet');
      }, slowLoginMs),
      setTimeout(() => {
        if (host.state === 'working') host.attempts = 0;
        else start.stop({ text: `has not answered for ${loginLimitMs / 1_000} seconds`, isLasting: false });
      }, loginLimitMs),
    ];
    signal.addEventListener('abort', stop);
    const failure = await start.ended;
    signal.removeEventListener('abort', stop);
    timers.forEach(clearTimeout);
    return failure;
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
