import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { cpuMsOf } from '../measures.ts';

const memoryDirectory = '/dev/shm';

/** A single etcd, with its data in memory if possible, so that the disk does not count. */
export class EtcdProcess {
  readonly url: string;
  /** The directory with its data. */
  readonly directory: string;
  readonly #child: Subprocess;

  private constructor(url: string, directory: string, child: Subprocess) {
    this.url = url;
    this.directory = directory;
    this.#child = child;
  }

  static async start(): Promise<EtcdProcess> {
    const directory = mkdtempSync(
      join(existsSync(memoryDirectory) ? memoryDirectory : tmpdir(), 'bench-etcd-'),
    );
    const [port, peerPort] = await freePorts(2);
    const url = `http://127.0.0.1:${port}`;
    const peerUrl = `http://127.0.0.1:${peerPort}`;
    const child = new Subprocess(
      [
        'etcd',
        ...['--data-dir', directory, '--log-level', 'error'],
        ...['--listen-client-urls', url, '--advertise-client-urls', url],
        ...['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
        ...['--initial-cluster', `default=${peerUrl}`],
      ],
      { stdout: 'ignore', stderr: 'ignore' },
    );
    const etcd = new EtcdProcess(url, directory, child);
    for (let triesLeft = 50; ; triesLeft -= 1) {
      try {
        etcd.control('endpoint', 'health');
        return etcd;
      } catch (error) {
        if (triesLeft === 0 || !child.isRunning) throw error;
        await sleep(100);
      }
    }
  }

  /** Runs etcdctl. @returns what it printed */
  control(...command: readonly string[]): string {
    const env = { ...process.env, ETCDCTL_API: '3' };
    return execFileSync('etcdctl', ['--endpoints', this.url, ...command], {
      env,
      encoding: 'utf8',
      stdio: 'pipe',
    });
  }

  /** Processor time that it has used so far, in milliseconds. */
  cpuMs(): number {
    return cpuMsOf(this.#child.pid);
  }

  async stop(): Promise<void> {
    await this.#child.stop('SIGTERM');
    rmSync(this.directory, { recursive: true });
  }
}
