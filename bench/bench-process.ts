import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';

/** A program of a benchmark in its own process. With BENCH_CPU_PROF=<directory> it leaves a profile there when it exits. */
export class BenchProcess {
  readonly #child: Subprocess;

  /**
   * @param options of Node, besides those of this process
   * @param within a command that runs the process, such as `ip netns exec NAME`
   */
  constructor(
    program: URL,
    args: readonly (string | number)[] = [],
    options: readonly string[] = [],
    within: readonly string[] = [],
  ) {
    const profile = process.env['BENCH_CPU_PROF'];
    const profiling = profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profile}`];
    const compiler = program.pathname.endsWith('.ts') ? process.execArgv : [];
    const node = [...within, process.execPath, ...compiler, ...options, ...profiling];
    this.#child = new Subprocess([...node, fileURLToPath(program), ...args.map(String)], {
      name: program.pathname,
      stdout: 'inherit',
      stderr: 'inherit',
      ipc: true,
    });
  }

  /** The next message that it sends. @throws Error if it exits before */
  async next<Message>(): Promise<Message> {
    return (await this.#child.messages.take()) as Message;
  }

  /** Sends a request. @returns the answer */
  ask<Answer>(request: object | string): Promise<Answer> {
    const answer = this.next<Answer>();
    this.#child.send(request);
    return answer;
  }

  /** Lets it exit by itself, and waits for that. */
  async stop(): Promise<void> {
    this.#child.disconnect();
    await this.#child.ended;
  }

  /** Resolves when the process has gone. */
  get ended(): Promise<unknown> {
    return this.#child.ended;
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** @returns when, as performance.now() has it */
  kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): number {
    const atMs = performance.now();
    this.#child.kill(signal);
    return atMs;
  }
}
