// A Vitest pool like `forks`, except that each worker runs in its own network namespace.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { PoolOptions, PoolRunnerInitializer, PoolWorker, WorkerRequest } from 'vitest/node';

const name = 'own-network';
const launcher = join(import.meta.dirname, name);

/** @returns undefined if this machine or user cannot create network namespaces */
export function ownNetworkPool(): PoolRunnerInitializer | undefined {
  if (spawnSync(launcher, ['true']).status !== 0) return undefined;
  return { name, createPoolWorker: (options) => new OwnNetworkWorker(options) };
}

class OwnNetworkWorker implements PoolWorker {
  readonly name = name;
  readonly cacheFs = true;
  readonly #child: ChildProcess;
  readonly #spawned: Promise<unknown>;
  readonly #exited: Promise<unknown>;

  constructor({ distPath, env, execArgv }: PoolOptions) {
    this.#child = spawn(launcher, [process.execPath, ...execArgv, join(distPath, 'workers/forks.js')], {
      env,
      stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
      serialization: 'advanced',
    });
    // Not inherited, because a process that outlives its test would then keep the output of the whole run open.
    this.#child.stdout?.on('data', (chunk: Buffer) => process.stdout.write(chunk));
    this.#child.stderr?.on('data', (chunk: Buffer) => process.stderr.write(chunk));
    this.#spawned = once(this.#child, 'spawn');
    this.#exited = new Promise((resolve) => this.#child.once('exit', resolve));
  }

  async start(): Promise<void> {
    await this.#spawned;
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  on(event: string, listener: (argument: unknown) => void): void {
    this.#child.on(event, listener);
  }

  off(event: string, listener: (argument: unknown) => void): void {
    this.#child.off(event, listener);
  }

  send(message: WorkerRequest): void {
    this.#child.send(message);
  }

  deserialize(data: unknown): unknown {
    return data;
  }
}
