// Runs a line of bash in which P stands for GNU parallel, or for `rserpool run`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { vi } from 'vitest';
import { runHere } from '../../../cli/test/run-here.ts';

export interface Ending {
  readonly code: number | null;
  readonly stdout: string;
  /** Logs are without their hosts, times and bytes. */
  readonly files: Readonly<Record<string, string>>;
}

/** The lines of a file beside this one, without its comments. */
export const linesIn = (name: string): readonly string[] =>
  readFileSync(new URL(name, import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => !/^(#|$)/.test(line));

/** Gives each line a fresh folder with the same files. */
export class Workplace {
  readonly #home: string;
  readonly #folder: string;
  readonly #inputs: Readonly<Record<string, string>>;

  /** @param inputs those that begin with `#!` can be run */
  constructor(home: string, inputs: Readonly<Record<string, string>>) {
    this.#home = home;
    this.#folder = join(home, 'work');
    this.#inputs = inputs;
  }

  async theirs(line: string, options = ''): Promise<Ending> {
    return this.#endingOf(await this.#inBash(line, `parallel --will-cite ${options} "$@"`));
  }

  /** Bash only finds out what the command gets. That then runs in this process, which is much faster than to start one. */
  async ours(line: string, options: readonly string[]): Promise<Ending & { readonly stderr: string }> {
    await this.#inBash(line, `printf '%s\\0' "$@" >~/args; env -0 >~/env; cat >~/stdin`);
    const read = (name: string): Buffer => readFileSync(join(this.#home, name));
    const fields = (name: string): string[] => String(read(name)).split('\0').slice(0, -1);
    for (const field of fields('env'))
      vi.stubEnv(field.slice(0, field.indexOf('=')), field.slice(field.indexOf('=') + 1));
    const input = Readable.from([read('stdin')]);
    const stdin = vi.spyOn<{ stdin: Readable }, 'stdin'>(process, 'stdin', 'get').mockReturnValue(input);
    const before = process.cwd();
    process.chdir(process.env['PWD'] ?? this.#folder);
    try {
      const { stderr, ...ending } = await runHere(['run', ...options, ...fields('args')]);
      return { ...this.#endingOf(ending), stderr };
    } finally {
      process.chdir(before);
      stdin.mockRestore();
      vi.unstubAllEnvs();
    }
  }

  /** @param body of the function P */
  async #inBash(line: string, body: string): Promise<Omit<Ending, 'files'>> {
    rmSync(this.#folder, { recursive: true, force: true });
    for (const [name, content] of Object.entries(this.#inputs)) {
      const path = join(this.#folder, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content, { mode: content.startsWith('#!') ? 0o755 : 0o644 });
    }
    const bash = spawn('bash', ['-c', `P() { ${body}; }; ${line}`], {
      cwd: this.#folder,
      env: { PATH: process.env['PATH'], HOME: this.#home, PARALLEL_SHELL: '/bin/bash' },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const [stdout] = await Promise.all([text(bash.stdout), once(bash, 'close')]);
    return { code: bash.exitCode, stdout: stdout.trimEnd() };
  }

  /** The digests beside a log are the one file that only `rserpool run` writes. */
  #endingOf({ code, stdout }: Omit<Ending, 'files'>): Ending {
    const placeless = (content: string): string => content.replaceAll(this.#home, '~');
    const files = readdirSync(this.#folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => statSync(join(this.#folder, name)).isFile() && !/(^|\/)\.[^/]+\.sent$/.test(name))
      .map((name): [string, string] => [
        name,
        placeless(readFileSync(join(this.#folder, name), 'latin1')).replace(/^(\d+)(\t[^\t\n]*){5}/gm, '$1'),
      ]);
    return { code, stdout: placeless(stdout), files: Object.fromEntries(files) };
  }
}
