import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Lan, type Machine } from '@rserpool/testkit/lan';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { onTestFinished } from 'vitest';

/** docs/tools/proxy.md, and the page that continues it. */
const page = ['tools/proxy', 'tools/http-gateway', 'rpc/browser']
  .map((name) => readFileSync(new URL(`../../../../docs/${name}.md`, import.meta.url), 'utf8'))
  .join('\n');
const launcher = fileURLToPath(new URL('../../../cli/bin/rserpool.js', import.meta.url));

/** The line of docs/tools/proxy.md that begins so. */
export function line(start: string): string {
  const found = page.split('\n').find((each) => each.startsWith(start));
  if (found === undefined) throw new Error(`docs/tools/proxy.md has no line '${start}'`);
  return found;
}

/** Its first block in this language that has this text. */
export function block(language: string, text: string): string {
  const blocks = [...page.matchAll(new RegExp(`^\`{3}${language}\n(.*?)^\`{3}`, 'gms'))];
  const found = blocks.map(([, content = '']) => content).find((content) => content.includes(text));
  if (found === undefined) throw new Error(`docs/tools/proxy.md has no ${language} block with '${text}'`);
  return found;
}

function withLauncher(command: string): string {
  return command.replace(/^rserpool/, `node '${launcher}'`);
}

/** A shell on a machine of its own, so the commands of the page run as they stand. */
export class Shell {
  readonly #machine: Machine;
  readonly #folder: string;
  readonly #env: NodeJS.ProcessEnv;
  /** With the signal that ends each. */
  readonly #servers = new Map<Subprocess, NodeJS.Signals>();

  constructor(machine: Machine, folder: string, variables: Readonly<Record<string, string>> = {}) {
    this.#machine = machine;
    this.#folder = folder;
    this.#env = { PATH: process.env['PATH'], ...variables };
  }

  /** On the only machine of a network, until the test ends. */
  static open(): Shell {
    const lan = new Lan({ insecure: false });
    const folder = mkdtempSync(join(tmpdir(), 'gateway-'));
    const shell = new Shell(lan.machine(1), folder);
    onTestFinished(async () => {
      await shell.close();
      await lan.close();
      rmSync(folder, { recursive: true });
    });
    return shell;
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.#folder, name), text);
  }

  /** @returns its output */
  async run(command: string): Promise<string> {
    const child = this.#spawn(withLauncher(command));
    const { code } = await child.ended;
    if (code !== 0) throw new Error(`${command}: exit code ${code}: ${child.stderr.items.join('\n')}`);
    return child.stdout.items.join('\n').trim();
  }

  /** Starts a server; waits for the first line of our own ones. */
  async start(command: string): Promise<Subprocess> {
    const typed = withLauncher(command);
    const child = this.#spawn(`exec ${typed}`);
    // A killed PostgreSQL would leave its shared memory behind.
    this.#servers.set(child, command.includes('bin/postgres') ? 'SIGINT' : 'SIGKILL');
    void child.ended.then(({ code }) => {
      if (code !== null && code !== 0) console.error(`${command}: ${child.stderr.items.join('\n')}`);
    });
    if (typed.startsWith('node')) await child.stdout.find(() => true);
    return child;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#servers].map(([child, signal]) => child.stop(signal)));
  }

  #spawn(command: string): Subprocess {
    const options = { cwd: this.#folder, env: this.#env, stdin: 'ignore' } as const;
    return new Subprocess([...this.#machine.within, 'sh', '-c', command], options);
  }
}
