import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { startProcess } from '@rserpool/runtime/child-process';
import { printable } from '@rserpool/wire';
import { Wakeup } from '../client/wakeup.ts';
import { environmentOf, kill, processIds, stateOf } from '../element/process-table.ts';
import { Link } from '../private-pool/link.ts';
import { findScript, isOurSystem, lackOfNode } from './host-node.ts';
import { isThisMachine } from './logins.ts';
import type { Login } from './logins.ts';
import { destinations, storeScript, uploadAdvice } from './node-upload.ts';
import type { NodeUploads } from './node-upload.ts';

/*
 * The login shell only has to understand `exec sh`, so it may be any. That sh reads a line that finds Node, and Node reads the worker, all from
 * standard input. Each step prints a mark when it is ready, so that what a login prints before is skipped, and
 * no step reads what is meant for the next.
 */

/** For each step of a login. It leaves time to type a passphrase. */
const stepLimitMs = 60_000;
const partBytes = 262_144;
/** Of what a login prints. */
const maxKeptCharacters = 16_384;
const startUpAdvice =
  'Check whether a start-up file there, such as ~/.bashrc, calls exit or exec, or waits for input';

/** Why a host gives no worker. */
export interface Failure {
  /** Follows the name of the host. */
  readonly text: string;
  /** It would be the same the next time, and servers lock out those who try too often. */
  readonly isLasting: boolean;
  /** `dropped`: as by a server with too many logins at once. `question`: ssh needs the terminal. */
  readonly kind?: 'dropped' | 'question' | 'silence';
}

export interface StartOptions {
  /** The bundled worker, packed by gzip. */
  readonly packedWorker: Uint8Array;
  /** Shell code, for logins without a command of their own. */
  readonly command: string;
  readonly node: string | undefined;
  /** Keeps our Node if the host's cache cannot. */
  readonly tmpdir: string | undefined;
  readonly uploads: NodeUploads;
  readonly ignoresHangUp: boolean;
}

/** One ssh, from the login to the end of its worker. */
export class WorkerStart {
  /** Resolves when ssh has ended. */
  readonly ended: Promise<Failure>;
  /** Resolves when ssh has no more questions: with the failure, unless a shell has answered. */
  readonly loggedIn: Promise<Failure | undefined>;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #options: StartOptions;
  readonly #mark: string;
  readonly #change = new Wakeup();
  /** Why our Node is unusable, for each destination that was tried. */
  readonly #uploadProblems: string[] = [];
  #link: Link | undefined;
  #printed = '';
  #errors = '';
  #failure: Failure | undefined;
  #isOver = false;

  /**
   * @param mute with these variables, and without the terminal, ssh ends instead of asking
   * @throws Error if no process can be started
   */
  static async begin(login: Login, options: StartOptions, mute?: NodeJS.ProcessEnv): Promise<WorkerStart> {
    const mark = `rserpool-${randomBytes(6).toString('hex')}`;
    const isHere = isThisMachine(login);
    const env = { ...process.env, ...mute, RSERPOOL_LOGIN: mark };
    const detached = mute !== undefined;
    // Only where needed, because ssh also uses SIGHUP to end its ProxyCommand.
    const ignoredSignals = options.ignoresHangUp && !detached ? 'INT HUP' : 'INT';
    const child = isHere
      ? await startProcess('/bin/sh', [], { detached: true }) // the worker must not get Ctrl+C before its run
      : await startProcess(sshCommand(login, options.command, ignoredSignals), [], {
          shell: true,
          env,
          detached,
        });
    const group = detached ? child.pid : stateOf(process.pid).group;
    return new WorkerStart(child, group, mark, isHere ? { ...options, node: process.execPath } : options);
  }

  private constructor(
    child: ChildProcessWithoutNullStreams,
    group: number | undefined,
    mark: string,
    options: StartOptions,
  ) {
    this.#child = child;
    this.#mark = mark;
    this.#options = options;
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#errors = (this.#errors + text).slice(-maxKeptCharacters);
    });
    child.stdout.on('data', (chunk: Buffer) => {
      this.#printed = (this.#printed + chunk.toString()).slice(-maxKeptCharacters);
      this.#change.wake();
    });
    child.once('exit', () => {
      this.#endJumps(group);
      // The master of a shared connection may keep the pipes for longer.
      setTimeout(() => [child.stdout, child.stderr].forEach((pipe) => pipe.destroy()), 500).unref();
    });
    this.ended = new Promise<number | null>((resolve) => child.once('close', resolve)).then((code) => {
      this.#endJumps(group); // one that was just starting had no environment yet
      this.#isOver = true;
      this.#change.wake();
      return this.#failure ?? this.#explain(code);
    });
    this.loggedIn = this.#ask(`echo "${this.#mark} in"`).then((answer) => (answer ? undefined : this.ended));
  }

  /** @returns the link, on which the worker speaks first, or why there is none */
  async connect(tell: (text: string) => void): Promise<Link | Failure> {
    const { node, tmpdir, packedWorker, uploads } = this.#options;
    const find = findScript(this.#mark, node, tmpdir, loaderOf(this.#mark, packedWorker.length));
    let answer = (await this.loggedIn) ? '' : await this.#ask(find);
    if (node === undefined && isOurSystem(answer))
      answer = await uploads.turns.take(() => this.#bring(find, tell));
    if (answer.startsWith('lacks')) {
      const problems = this.#uploadProblems.join(' or ');
      const more = problems && `, and cannot use ours ${problems}. ${uploadAdvice()}`;
      this.stop();
      return { text: lackOfNode(answer, node, more), isLasting: true };
    }
    if (answer !== 'ready') return this.ended;
    const { stdin, stdout } = this.#child;
    stdin.write(packedWorker);
    this.#link = new Link(stdout.removeAllListeners('data'), stdin);
    return this.#link.on('end', (text) => this.stop(text === undefined ? undefined : lost(text)));
  }

  /** Ends the worker's input, and with it the worker. An ssh that does not follow is killed. */
  stop(failure?: Failure): void {
    this.#failure ??= failure;
    this.#link?.end();
    this.#child.stdin.destroy();
    setTimeout(() => this.#child.kill(), this.#link?.isOverdue === false ? 4_000 : 0).unref();
    setTimeout(() => this.#child.kill('SIGKILL'), 5_000).unref();
  }

  /** Sends our Node, unless the host has got one meanwhile. @returns the last answer to `find` */
  async #bring(find: string, tell: (text: string) => void): Promise<string> {
    const answer = await this.#ask(find);
    if (!answer.startsWith('lacks')) return answer;
    const node = await this.#options.uploads.packed();
    const sizeMib = Math.ceil(node.gzipped.length / 2 ** 20);
    for (const destination of destinations(this.#mark, this.#options.tmpdir)) {
      let reply = await this.#ask(storeScript(this.#mark, destination, node));
      if (reply === 'send') {
        tell(`has no usable Node.js; copying this computer's to ${destination.name} (${sizeMib} MiB)`);
        reply = await this.#ask(node.gzipped);
      }
      if (reply === '') return ''; // ssh has ended
      if (reply === 'stored') return this.#ask(find);
      // The name of the partial file means nothing to the user.
      const problem = reply.replace(/^failed (.*\/part-[\w-]+'?: )?/, '');
      this.#uploadProblems.push(`in ${destination.name} (${printable(problem)})`);
    }
    return answer;
  }

  /** @param input a script, which becomes one line, or data @returns what follows the next mark; nothing if ssh ends first */
  async #ask(input: string | Buffer): Promise<string> {
    const data = typeof input === 'string' ? Buffer.from(`${input.replaceAll(/\n */g, ' ')}\n`) : input;
    const silence = `has not answered for ${stepLimitMs / 1_000} seconds`;
    const text = typeof input === 'string' ? `${silence}. Can ssh reach it? ${startUpAdvice}` : silence;
    const timer = setTimeout(() => this.stop({ text, isLasting: false, kind: 'silence' }), stepLimitMs);
    const answer = (): string => new RegExp(`${this.#mark} (.+)\n`).exec(this.#printed)?.[1] ?? '';
    this.#printed = '';
    for (let at = 0; at < data.length; at += partBytes, timer.refresh())
      await new Promise((done) => this.#child.stdin.write(data.subarray(at, at + partBytes), done));
    while (answer() === '' && !this.#isOver) await this.#change.wait();
    clearTimeout(timer);
    return answer();
  }

  /** The ssh of a jump host would stay at its question. The master of a shared connection has left the group. */
  #endJumps(group: number | undefined): void {
    const mark = `RSERPOOL_LOGIN=${this.#mark}`;
    for (const pid of this.#link === undefined ? processIds() : [])
      if (stateOf(pid).group === group && environmentOf(pid).includes(mark)) kill(pid, 'SIGTERM');
  }

  /** The last such line of standard error. */
  #said(pattern = /\S/): string {
    return printable(
      this.#errors
        .split(/[\r\n]+/)
        .findLast((line) => pattern.test(line))
        ?.trim() ?? '',
    );
  }

  #explain(exitCode: number | null): Failure {
    if (this.#link !== undefined) return lost(this.#said() || 'its connection has ended');
    const said = this.#said() || `exit code ${exitCode ?? 'none'}`;
    // All failures of ssh itself have this exit code. One that is mute dies at a question, and a wrapper may fail without a terminal.
    if (exitCode !== 255) {
      const text = `has not started the worker: ${said}`;
      if (exitCode === null) return { text, isLasting: false, kind: 'question' };
      return { text: `${text}. ${startUpAdvice}`, isLasting: true, kind: 'question' };
    }
    const refusal = this.#said(/Permission denied \(|Too many authentication/);
    if (refusal !== '') return { text: `refuses the login: ${refusal}`, isLasting: true };
    if (this.#said(/Host key verification failed/))
      return { text: 'has a host key that ssh does not know; log in once with ssh', isLasting: true };
    const isDropped = /Connection (closed|reset)/.test(said) && !this.#said(/open failed|^ssh: /);
    return { text: `cannot be reached: ${said}`, isLasting: false, ...(isDropped && { kind: 'dropped' }) };
  }
}

const lost = (why: string): Failure => ({ text: `is lost: ${why}`, isLasting: false });

/** With the words that GNU parallel gives it, so that wrappers for that work too. */
function sshCommand({ command: own, words }: Login, usual: string, ignoredSignals: string): string {
  const command = own ?? usual;
  // A terminal would change the bytes, and the user's configuration may ask for one.
  const noTerminal = /^(\S*\/)?ssh( |$)/.test(command) ? ['-T'] : [];
  // Ctrl+C would end ssh before the run knows of it, and look like a lost host.
  const exec = process.platform === 'win32' ? [] : [`trap '' ${ignoredSignals}; exec env`];
  return [...exec, command, ...noTerminal, ...words, '-- exec sh'].join(' ');
}

const loaderOf = (mark: string, workerBytes: number): string => `
    const parts = [];
    process.stdin.on("data", function read(part) {
      parts.push(part);
      const all = Buffer.concat(parts);
      if (all.length < ${workerBytes}) return;
      process.stdin.off("data", read).pause().unshift(all.subarray(${workerBytes}));
      new Function("require", require("zlib").gunzipSync(all.subarray(0, ${workerBytes})).toString())(require);
    });
    console.log("${mark} ready");`;
