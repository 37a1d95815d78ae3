import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { cleanUp, current, project } from './project.ts';
import { credentialsOf, Group, registrarPair, released, rserpool, stateKeyOnly, today } from './rolling.ts';
import type { Version } from './rolling.ts';

const patient = { timeout: 60_000 };

const setups = [
  { over: 'the default transport', size: 2, secure: () => Promise.resolve(stateKeyOnly()) },
  { over: 'SCTP', size: 2, secure: () => Promise.resolve(stateKeyOnly('sctp-udp')) },
  { over: 'TLS', size: 3, secure: () => credentialsOf(released) },
];

// Each test keeps up to seven processes busy under the default timeouts, so they run one at a time.
vi.setConfig({ testTimeout: 900_000 }); // only ends what hangs
afterEach(cleanUp);

const onLinux = describe.skipIf(lacks(missingLinux('signals and jobs')));

onLinux('a rolling upgrade of serve and connect under load, and back', () => {
  test.for(setups)('over $over: every call of old and new clients counts once', async ({ size, secure }) => {
    const as = await secure();
    const { registrars, asap } = await registrarPair(as('registrar').flags);
    const start = (version: Version, identity: string, ...args: readonly string[]): CliProcess =>
      new CliProcess([...args, ...asap], {
        program: join(project(version, 'counter'), `${identity}.mjs`),
        within: ['env', ...as(identity).variables],
      });
    let stage = 'before';
    const servers = new Group(size, (version) => start(version, 'server', stage));
    await registrars.rollTo(released);
    await servers.rollTo(released);
    const clients = [released, today].map((version) => start(version, 'client'));
    const allHaveMoved = async (): Promise<void> => {
      for (const client of clients)
        for (const index of [0, 1, 2]) await client.line(`session ${index} at ${stage}`);
    };
    await allHaveMoved();

    stage = 'upgraded';
    await servers.rollTo(today);
    await allHaveMoved();
    await registrars.rollTo(today);
    stage = 'rolled-back';
    await servers.rollTo(released);
    await allHaveMoved();

    for (const client of clients) {
      client.endInput();
      expect((await client.end()).code, client.stderr).toBe(0);
    }
  });
});

onLinux('a rolling upgrade of run under load', () => {
  test.for(setups)(
    'over $over: old and new clients get the result of every job once',
    async ({ size, secure }) => {
      const as = await secure();
      const { registrars, flags } = await registrarPair(as('registrar').flags);
      const machines = new Group(size, (version) =>
        rserpool(version, 'serve', 'scripting', '--json', '--jobs', '4', ...flags, ...as('server').flags),
      );
      await registrars.rollTo(released);
      await machines.rollTo(released);
      // Until the upgrade is over, jobs are slow, so that both clients last through it.
      const folder = project(current, 'counter');
      const upgraded = join(folder, 'upgraded');
      const values = Array.from({ length: 300 }, (_, index) => String(index));
      const job = [`test -e ${upgraded} || sleep 1; echo {}`, ':::', ...values];
      const clients = [released, today].map((version) =>
        rserpool(version, 'run', ...flags, ...as('client').flags, '-k', '-j', '3', ...job),
      );
      for (const client of clients) await client.line('0');

      await registrars.rollTo(today);
      await machines.rollTo(today);
      for (const client of clients) expect(client.stdout).not.toContain(values.at(-1));
      writeFileSync(upgraded, '');

      for (const client of clients)
        expect(await client.end(), client.stderr).toMatchObject({ code: 0, stdout: values.join('\n') });
    },
  );
});

onLinux('a rolling upgrade of the message API', () => {
  test.for(['without', 'with'])('with the key files of 98d3a0a, %s TLS: no ping is lost', async (use) => {
    const files = project(current, '98d3a0a/files');
    const tls = use === 'with' ? ['--tls-psk-file', join(files, 'tls-keys.txt')] : [];
    const { registrars, flags: where } = await registrarPair(tls);
    const flags = [...where, ...tls];
    const cookies = ['--cookie-keys', join(files, 'cookie-keys.txt')];
    const elements = new Group(2, (version) =>
      rserpool(version, 'serve', 'ping-pong', '--json', ...cookies, ...flags),
    );
    await registrars.rollTo(released);
    await elements.rollTo(released);
    const users = [released, today].map((version) =>
      rserpool(version, 'ping', '--json', '--interval', '20ms', ...flags),
    );
    const allGetReplies = async (): Promise<void> => {
      for (const user of users) {
        const replies = (): number => user.stdout.split('"messageNumber"').length;
        await expect.poll(replies, patient).toBeGreaterThan(replies() + 5);
      }
    };
    await allGetReplies();

    await registrars.rollTo(today);
    await elements.rollTo(today);
    await allGetReplies();

    for (const user of users) {
      user.kill('SIGINT');
      expect(await user.event('summary')).toMatchObject({ lost: 0, replyNumberGaps: 0 });
    }
  });
});
