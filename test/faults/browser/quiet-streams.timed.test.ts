import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { CliProcess, startRegistrar } from '@rserpool/testkit/cli-process';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { serve, silent } from 'rserpool/rpc';
import { connect } from 'rserpool/rpc/browser';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { compileProgram } from '../../support/packed-library.ts';
import { cleanUp, temporaryFolder } from '../../releases/project.ts';
import type { News } from './crowd.ts';

afterEach(cleanUp);

/** Beside connections, a process has up to this many files open. */
const otherFiles = 60;
const figureOf = (pid: number | 'self', file: string, name: string): number =>
  Number(new RegExp(`${name}\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))?.[1]);
const maxFiles = process.platform === 'linux' ? figureOf('self', 'limits', 'Max open files') : 0;

test.skipIf(lacks(missingLinux('/proc'), maxFiles < 20_000 ? 'needs `ulimit -Hn 20000`' : undefined))(
  'a gateway holds 20,000 quiet streams, as far as it may open files, and still answers',
  { timeout: 900_000 },
  async () => {
    const count = Math.min(20_000, maxFiles - otherFiles);
    let runs = 0;
    let publish: (item: string) => void = () => undefined;
    const published = new Promise<string>((resolve) => (publish = resolve));
    class Reader {
      ping(): string {
        return 'pong';
      }

      async *follow(): AsyncGenerator<string> {
        runs++;
        yield 'hello';
        yield await published;
      }
    }
    const [{ asap }, [port]] = await Promise.all([startRegistrar(), freePorts(1)]);
    // A server takes 10,000 streams.
    for (let servers = 0; servers < 3; servers++) {
      const server = await serve('news', Reader, {
        methods: ['ping', 'follow'],
        registrars: [asap],
        key: '5e'.repeat(32),
        signals: false,
        log: silent,
      });
      onTestFinished(() => server.abort());
    }
    const gateway = new CliProcess(
      `gateway news --max-connections 32768 --json --listen 127.0.0.1:${port} --registrar ${asap}`.split(' '),
    );
    await gateway.event('ready');
    const megabytes = (): number => Math.round(figureOf(gateway.pid, 'status', 'VmRSS:') / 1_024);
    const empty = megabytes();

    const url = `http://127.0.0.1:${port}/v1/calls/news`;
    const crowd = new CliProcess([url, String(count)], {
      program: compileProgram(join(import.meta.dirname, 'crowd.ts'), temporaryFolder()),
    });
    await crowd.event('ready');
    for (let second = 0; second < 30; second++) {
      expect(await connect<News>(url).session().ping()).toBe('pong');
      await sleep(1_000);
    }
    console.log(
      `the gateway takes ${megabytes()} MiB with ${count} quiet streams, and ${empty} MiB with none`,
    );
    expect(runs, 'runs of the handler, with that of the copied page').toBe(count + 1);
    publish('extra!');
    await crowd.event('heard');
  },
);
