// What every scenario of the cluster is made of: commands, daemons, waits, and the manual's own steps.
import { appendFileSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Subprocess } from '@rserpool/runtime/subprocess';

/** Generous, for a machine that is busy with other work. */
const limitMs = 240_000;

const record = (log: string, line: string): void => appendFileSync(`/lab/logs/${log}.log`, `${line}\n`);
const clock = (): string => `${Math.round(process.uptime())} s`;

/** Where a script runs. */
export interface Place {
  readonly folder?: string;
  /** The command that leads into a machine. Default: the machine `lan`, where the scenarios run. */
  readonly enter?: readonly string[];
}

/** Runs a script in bash. @returns its standard output @throws Error if one of its commands fails */
export async function shell(script: string, { folder = '/home', enter = [] }: Place = {}): Promise<string> {
  record('commands', `[${clock()}] $ ${script}`);
  const bash = ['bash', '-e', '-o', 'pipefail', '-c', `cd ${folder}\n${script}`];
  const child = new Subprocess([...enter, 'timeout', '--verbose', `${limitMs / 1_000}`, ...bash], {
    stdin: 'ignore',
    onLine: (line) => record('commands', line),
  });
  const { code } = await child.ended;
  if (code === 0) return child.stdout.items.join('\n');
  throw new Error([`exit code ${code}: ${script}`, ...child.stdout.items, ...child.stderr.items].join('\n'));
}

const daemons = new Map<string, Subprocess>();

/** Starts a program that runs until the sandbox ends. Its output goes to the log of that name. */
export function daemon(name: string, command: readonly string[]): Subprocess {
  const child = new Subprocess(command, {
    stdin: 'ignore',
    keptLines: 15,
    onLine: (line) => record(name, line),
  });
  daemons.set(name, child);
  return child;
}

/** The last words of the daemons that have ended, which none should. */
export function endedDaemons(): string[] {
  return [...daemons]
    .filter(([, child]) => !child.isRunning)
    .map(([name, { stdout, stderr }]) => [`${name} has ended:`, ...stdout.items, ...stderr.items].join('\n'));
}

/** Repeats a check until it neither throws nor returns false. */
export async function until(what: string, check: () => unknown): Promise<void> {
  const deadlineMs = performance.now() + limitMs;
  for (;;) {
    let cause: unknown;
    try {
      if ((await check()) !== false) return;
    } catch (error) {
      cause = error;
    }
    if (performance.now() > deadlineMs || endedDaemons().length > 0)
      throw new Error(`gave up waiting until ${what}`, { cause });
    await sleep(500);
  }
}

/** Runs a part of a scenario, and prints how it went. */
export async function step<Result>(name: string, action: () => Promise<Result>): Promise<Result> {
  const startMs = performance.now();
  const report = (outcome: string): void =>
    console.log(`${outcome} ${name} (${Math.round((performance.now() - startMs) / 1_000)} s, at ${clock()})`);
  try {
    const result = await action();
    report('passed');
    return result;
  } catch (error) {
    report('FAILED');
    throw error;
  }
}

/** The block of code with these words in a page of docs/, so that the scenarios do what readers are told. */
export function fromManual(page: string, words: string): string {
  const blocks = [...readFileSync(`/lab/docs/${page}`, 'utf8').matchAll(/^```\w+\n(.*?)^```/gms)];
  const [found, ...others] = blocks.map(([, code = '']) => code).filter((code) => code.includes(words));
  if (found === undefined || others.length > 0)
    throw new Error(`docs/${page} should have exactly one block of code with "${words}"`);
  return found;
}

/** A copy of deploy/ with credentials and the installed package, which a scenario may change. */
export async function copyOfDeploy(name: string): Promise<{ readonly folder: string }> {
  await shell(`cp -a deploy ${name}`);
  return { folder: `/home/${name}` };
}
