import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@rserpool/testkit';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { builtRelease } from '@rserpool/testkit/releases';
import { afterEach, describe, expect, test } from 'vitest';
import { CliProcess, endAll } from '../../packages/cli/test/cli-process.ts';
import { current, project } from './project.ts';

type Version = typeof current;
const first = await builtRelease('98d3a0a');
const previous = await builtRelease('6cb51ea1');

afterEach(endAll);

const patient = { timeout: 60_000 };
const rserpool = ({ command }: Version, ...args: readonly string[]): CliProcess =>
  new CliProcess(args, { program: command });

/** Two processes of a kind, of which one always runs. */
class Pair {
  readonly #start: (version: Version, index: number) => CliProcess;
  readonly #processes: CliProcess[] = [];

  constructor(start: (version: Version, index: number) => CliProcess) {
    this.#start = start;
  }

  /** Replaces one after the other: the first leaves in order, the second is killed. */
  async rollTo(version: Version): Promise<void> {
    for (const [index, signal] of (['SIGTERM', 'SIGKILL'] as const).entries()) {
      this.#processes[index]?.kill(signal);
      await this.#processes[index]?.end();
      this.#processes[index] = this.#start(version, index);
      await this.#processes[index].event('ready');
    }
  }
}

async function registrarPair(...options: readonly string[]) {
  const addresses = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const [asap, enrp] = [addresses.slice(0, 2), addresses.slice(2)];
  let isFirst = true;
  const registrars = new Pair((version, index) => {
    const peer = isFirst ? [] : ['--peer', enrp[1 - index] ?? '']; // the first would wait for it
    isFirst = false;
    const at = ['--asap', asap[index] ?? '', '--enrp', enrp[index] ?? ''];
    return rserpool(version, 'registrar', '--json', ...at, ...peer, ...options);
  });
  return { registrars, asap, flags: [...asap.flatMap((address) => ['--registrar', address]), ...options] };
}

const onLinux = describe.skipIf(lacks(missingLinux('signals and jobs')));

onLinux('a rolling upgrade under load', () => {
  test('of serve and connect, and back: every call of old and new clients counts once', async () => {
    const { registrars, asap } = await registrarPair();
    const start = (version: Version, file: string, ...args: readonly string[]): CliProcess =>
      new CliProcess([...args, ...asap], { program: join(project(version, 'counter'), file) });
    let stage = 'before';
    const servers = new Pair((version) => start(version, 'server.mjs', stage));
    await registrars.rollTo(previous);
    await servers.rollTo(previous);
    const clients = [previous, current].map((version) => start(version, 'client.mjs'));
    const allHaveMoved = async (): Promise<void> => {
      for (const client of clients)
        for (const index of [0, 1]) await client.line(`session ${index} at ${stage}`);
    };
    await allHaveMoved();

    stage = 'upgraded';
    await servers.rollTo(current);
    await allHaveMoved();
    await registrars.rollTo(current);
    stage = 'rolled-back';
    await servers.rollTo(previous);
    await allHaveMoved();

    for (const client of clients) {
      client.endInput();
      expect((await client.end()).code, client.stderr).toBe(0);
    }
  });

  test('of run: old and new clients get the result of every job once', async () => {
    const { registrars, flags } = await registrarPair();
    const machines = new Pair((version) =>
      rserpool(version, 'serve', 'scripting', '--json', '--jobs', '4', ...flags),
    );
    await registrars.rollTo(previous);
    await machines.rollTo(previous);
    // Until the upgrade is over, jobs are slow, so that both clients last through it.
    const folder = project(current, 'counter');
    const upgraded = join(folder, 'upgraded');
    const values = Array.from({ length: 150 }, (_, index) => String(index));
    const job = [`test -e ${upgraded} || sleep 1; echo {}`, ':::', ...values];
    const clients = [previous, current].map((version) =>
      rserpool(version, 'run', ...flags, '-k', '-j', '3', ...job),
    );
    for (const client of clients) await client.line('0');

    await registrars.rollTo(current);
    await machines.rollTo(current);
    for (const client of clients) expect(client.stdout).not.toContain('149');
    writeFileSync(upgraded, '');

    for (const client of clients)
      expect(await client.end(), client.stderr).toMatchObject({ code: 0, stdout: values.join('\n') });
  });
});

onLinux('a rolling upgrade that skips a release', () => {
  test.each(['SCTP', 'TLS'])(
    'from the first release and its key files, over %s: no ping is lost',
    async (transport) => {
      const files = project(current, '98d3a0a/files');
      const tls = transport === 'TLS' ? ['--tls-psk-file', join(files, 'tls-keys.txt')] : [];
      const { registrars, flags } = await registrarPair(...tls);
      const cookies = ['--cookie-keys', join(files, 'cookie-keys.txt'), '--cookie-encrypt'];
      const elements = new Pair((version) =>
        rserpool(version, 'serve', 'ping-pong', '--json', ...cookies, ...flags),
      );
      await registrars.rollTo(first);
      await elements.rollTo(first);
      const users = [first, previous, current].map((version) =>
        rserpool(version, 'ping', '--json', '--interval', '20', ...flags),
      );
      const allGetReplies = async (): Promise<void> => {
        for (const user of users) {
          const replies = (): number => user.stdout.split('"messageNumber"').length;
          await expect.poll(replies, patient).toBeGreaterThan(replies() + 5);
        }
      };
      await allGetReplies();

      await registrars.rollTo(current);
      await elements.rollTo(current);
      await allGetReplies();

      for (const user of users) {
        user.kill('SIGINT');
        expect(await user.event('summary')).toMatchObject({ lost: 0, replyNumberGaps: 0 });
      }
    },
  );
});
