import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { Lan } from '@rserpool/testkit/lan';
import type { LineQuality } from './lines.ts';

/** @returns the path of the program */
export function compileLine(folder: string): string {
  const program = join(folder, 'line');
  execFileSync('cc', ['-O2', join(import.meta.dirname, 'line.c'), '-o', program, '-lm']);
  return program;
}

/** Two hosts whose only connection is line.c. */
export class EmulatedLine {
  readonly #lan = new Lan();
  readonly server = this.#lan.machine(1);
  readonly client = this.#lan.machine(2);
  readonly #process: ChildProcessByStdio<Writable, Readable, null>;

  constructor(program: string) {
    const command = ['-n', '-10', ...this.server.within, program, 'to-client', 'to-server'];
    this.#process = spawn('nice', command, { stdio: ['pipe', 'pipe', 'inherit'] });
  }

  async open(quality: LineQuality): Promise<void> {
    const { server, client } = this;
    await this.change(quality);
    server.ip('link', 'set', 'to-server', 'netns', client.exec('ip', 'netns', 'identify').trim());
    for (const [host, device, peer] of [
      [server, 'to-client', client],
      [client, 'to-server', server],
    ] as const) {
      host.ip('link', 'del', 'eth0');
      host.ip('addr', 'add', host.address, 'dev', device);
      host.ip('link', 'set', device, 'txqueuelen', 10_000, 'up');
      host.ip('route', 'add', peer.address, 'dev', device, 'congctl', 'cubic');
    }
  }

  async change(quality: LineQuality): Promise<void> {
    const way = [quality.roundTripMs, quality.downMbitPerSecond, quality.upMbitPerSecond, quality.queueMs];
    const faults = [quality.loss, quality.burstMs, quality.reordering, quality.reorderingMs];
    this.#process.stdin.write(`${[...way, ...faults].join(' ')}\n`);
    await once(this.#process.stdout, 'data', { signal: AbortSignal.timeout(60_000) });
  }

  async close(): Promise<void> {
    this.#process.kill();
    await this.#lan.close();
  }
}
