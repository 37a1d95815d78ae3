import { spawn } from 'node:child_process';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { printable } from '@rserpool/wire';
import { shellQuoted } from '../jobs/command-template.ts';
import { Link } from '../private-pool/link.ts';
import { isThisMachine } from './logins.ts';
import type { Login } from './logins.ts';

/*
 * The login shell only has to understand `exec sh`, so it may be any. That sh reads a line that finds Node, and Node reads the worker, all from
 * standard input: nothing is installed or stored. Each step prints a mark when it is ready, so that what a login prints before is skipped, and
 * no step reads what is meant for the next.
 */

const leastNode = { major: 20, minor: 19 };
/** Of what a login prints. */
const maxKeptCharacters = 16_384;

/** Why a host gives no worker. */
export interface Failure {
  /** Follows the name of the host. */
  readonly text: string;
  /** It would be the same the next time, and servers lock out those who try too often. */
  readonly isLasting: boolean;
}

export interface StartOptions {
  /** The bundled worker, packed by gzip. */
  readonly packedWorker: Uint8Array;
  /** Shell code, for logins without a command of their own. */
  readonly command: string;
  /** Path of Node on the hosts. Default: from their PATH. */
  readonly node: string | undefined;
}

/** One ssh, from the login to the end of its worker. */
export class WorkerStart {
  /** Resolves when ssh has ended. */
  readonly ended: Promise<Failure>;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #mark = `rserpool-${randomBytes(6).toString('hex')}`;
  #link: Link | undefined;
  #errors = '';
  #failure: Failure | undefined;

  /** @param onLink the worker is on its way, and speaks first */
  constructor(login: Login, options: StartOptions, onLink: (link: Link) => void) {
    const isHere = isThisMachine(login);
    // ssh stays in the terminal's foreground, where it can ask for a passphrase. The worker here must not get Ctrl+C before its run.
    const child = isHere
      ? spawn('/bin/sh', { detached: true })
      : spawn(sshCommand(login, options.command), { shell: true });
    this.#child = child;
    const node = isHere ? process.execPath : options.node;
    child.on('error', ({ message }) => (this.#errors += `\n${message}`));
    child.stdin.on('error', () => undefined); // its end says more
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#errors = (this.#errors + text).slice(-maxKeptCharacters);
    });
    child.stdin.write(startScript(this.#mark, node, options.packedWorker.length));
    let printed = '';
    const read = (chunk: Buffer): void => {
      printed = (printed + chunk.toString()).slice(-maxKeptCharacters);
      const version = new RegExp(`${this.#mark} version(.*)\n`).exec(printed)?.[1];
      const problem = version === undefined ? undefined : nodeProblem(version, node);
      if (problem !== undefined) this.stop({ text: problem, isLasting: true });
      if (problem !== undefined || !printed.includes(`${this.#mark} ready\n`)) return;
      child.stdout.off('data', read);
      child.stdin.write(options.packedWorker);
      this.#link = new Link(child.stdout, child.stdin);
      this.#link.on('end', (text) => this.stop(text === undefined ? undefined : lost(text)));
      onLink(this.#link);
    };
    child.stdout.on('data', read);
    this.ended = new Promise((resolve) => {
      child.once('close', (code) => resolve(this.#failure ?? this.#explain(code)));
      // The master of a shared connection may keep the pipes for longer.
      child.once('exit', () => setTimeout(() => this.#dropOutput(), 500).unref());
    });
  }

  /** Ends the worker's input, and with it the worker. An ssh that does not follow is killed. */
  stop(failure?: Failure): void {
    this.#failure ??= failure;
    this.#link?.end();
    this.#child.stdin.destroy();
    const mayAnswer = this.#link?.isOverdue === false;
    setTimeout(() => this.#child.kill(), mayAnswer ? 4_000 : 0).unref();
    setTimeout(() => this.#child.kill('SIGKILL'), 5_000).unref();
  }

  #dropOutput(): void {
    this.#child.stdout.destroy();
    this.#child.stderr.destroy();
  }

  #explain(exitCode: number | null): Failure {
    const lines = this.#errors.split(/[\r\n]+/).filter((line) => line.trim() !== '');
    const said = (line = lines.at(-1)): string =>
      printable(line?.trim() ?? `exit code ${exitCode ?? 'none'}`);
    if (this.#link !== undefined) return lost(lines.length > 0 ? said() : 'its connection has ended');
    if (exitCode !== 255)
      return { text: `has not started the worker: ${said()}`, isLasting: exitCode !== null };
    // All failures of ssh itself have this exit code.
    const refusal = lines.findLast((line) => /Permission denied \(|Too many authentication/.test(line));
    if (refusal !== undefined) return { text: `refuses the login: ${said(refusal)}`, isLasting: true };
    if (said().includes('Host key verification failed'))
      return { text: 'has a host key that ssh does not know; log in once with ssh', isLasting: true };
    return { text: `cannot be reached: ${said()}`, isLasting: false };
  }
}

const lost = (why: string): Failure => ({ text: `is lost: ${why}`, isLasting: false });

/** With the words that GNU parallel gives it, so that wrappers for that work too. */
function sshCommand({ command: own, words }: Login, usual: string): string {
  const command = own ?? usual;
  // A terminal would change the bytes, and the user's configuration may ask for one.
  const noTerminal = /^(\S*\/)?ssh( |$)/.test(command) ? ['-T'] : [];
  // Ctrl+C would end ssh before the run knows of it, and look like a lost host.
  const exec = process.platform === 'win32' ? [] : ["trap '' INT; exec env"];
  return [...exec, command, ...noTerminal, ...words, '-- exec sh'].join(' ');
}

function startScript(mark: string, node: string | undefined, workerBytes: number): string {
  const loader = `
    const parts = [];
    process.stdin.on("data", function read(part) {
      parts.push(part);
      const all = Buffer.concat(parts);
      if (all.length < ${workerBytes}) return;
      process.stdin.off("data", read).pause().unshift(all.subarray(${workerBytes}));
      new Function("require", require("zlib").gunzipSync(all.subarray(0, ${workerBytes})).toString())(require);
    });
    console.log("${mark} ready");`.replaceAll(/\n */g, '');
  const names = node?.replace(/^(~\/)?(.*)$/s, (_, home = '', path: string) => `${home}${shellQuoted(path)}`);
  const find = `for node in ${names ?? 'node nodejs'}; do version=$("$node" --version </dev/null) && break; done`;
  return `${find}; echo "${mark} version" $version; exec "$node" -e '${loader}' rserpool-worker\n`;
}

function nodeProblem(version: string, path: string | undefined): string | undefined {
  const [found, major, minor] = /v(\d+)\.(\d+)\.\d+/.exec(version) ?? [];
  const advice = `Install Node.js ${leastNode.major}.${leastNode.minor} or later there, or give its path with --ssh-node`;
  if (found === undefined)
    return `has no Node.js that runs ${path === undefined ? 'in the PATH of ssh commands' : `at ${path}`}. ${advice}`;
  const isTooOld = (Number(major) - leastNode.major || Number(minor) - leastNode.minor) < 0;
  return isTooOld ? `has Node.js ${found}, which is too old. ${advice}` : undefined;
}
