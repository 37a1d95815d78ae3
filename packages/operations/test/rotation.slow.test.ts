import { cpSync, mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect, silent } from 'rserpool/rpc';
import { afterAll, expect, test } from 'vitest';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';
import { TestKeys } from './test-keys.ts';

interface Basket {
  add(): { items: number; pid: number; caller: string };
}

const program = fileURLToPath(new URL('basket-server.mjs', import.meta.url));
const waiting = { timeout: 30_000 };
const keys = new TestKeys();
afterAll(async () => {
  await endAll();
  keys.remove();
});

/** Updates a copy of a credential as the kubelet does: the files are links through `..data`, and that link is swapped. */
function mount(identity: string, generation: number): string {
  const volume = keys.path(`volume-${identity}`);
  mkdirSync(volume, { recursive: true });
  cpSync(keys.path(identity), `${volume}/..${generation}`, { recursive: true });
  symlinkSync(`..${generation}`, `${volume}/..data_tmp`);
  renameSync(`${volume}/..data_tmp`, `${volume}/..data`);
  if (generation === 0)
    for (const name of readdirSync(keys.path(identity))) symlinkSync(`..data/${name}`, `${volume}/${name}`);
  return volume;
}

test(
  'under load, every secret is replaced and each server is drained, with no failed call and no restart',
  { timeout: 180_000 },
  async () => {
    await keys.update();
    cpSync(keys.path('operator'), keys.path('old-operator'), { recursive: true });
    const asRegistrar = ['--credential', mount('registrar', 0)];
    const first = await startRegistrar(...asRegistrar);
    const second = await startRegistrar('--peer', first.enrp, ...asRegistrar);
    const variables = [
      `RSERPOOL_CREDENTIAL=${mount('server', 0)}`,
      `RSERPOOL_REGISTRAR=${first.asap} ${second.asap}`,
    ];
    const start = (rack: number) =>
      new CliProcess([], { program, within: ['env', ...variables, `RSERPOOL_LABEL=rack=${rack}`] });
    const servers = [0, 1, 2].map(start);
    await Promise.all(servers.map((server) => server.line('ready')));

    const pool = connect<new () => Basket>('baskets', {
      credential: mount('client', 0),
      registrars: [first.asap, second.asap],
      log: silent,
    });
    const enough = new AbortController();
    const answeredBy: number[] = [];
    const load = Promise.all(
      Array.from({ length: 12 }, async () => {
        const basket = pool.session();
        for (let items = 1; !enough.signal.aborted; items++) {
          const answer = await basket.add();
          expect(answer).toMatchObject({ items, caller: 'client' });
          answeredBy.push(answer.pid);
          await sleep(20);
        }
      }),
    );
    const nextAnswers = async (): Promise<number[]> => {
      answeredBy.length = 0;
      await Promise.race([load, expect.poll(() => answeredBy.length, waiting).toBeGreaterThan(60)]);
      return answeredBy;
    };
    const drain = (...args: string[]) => runCli(['drain', second.enrp, ...args, ...keys.as('operator')]);

    for (const [rack, server] of servers.entries()) {
      await keys.update(undefined, { rotate: 'authority' });
      await keys.update(undefined, { rotate: 'state-key' });
      for (const identity of ['server', 'client', 'registrar']) {
        mount(identity, rack + 1);
        await nextAnswers(); // machines get their files at different times
      }
      for (const each of [server, first.process]) each.kill('SIGHUP');
      await sleep(1_500);
      await expect.poll(() => second.process.stderr.match(/files reloaded/g), waiting).toHaveLength(rack + 1);
      expect(await drain('--label', `rack=${rack}`)).toMatchObject({ code: 0, stderr: '' });
      expect(await nextAnswers()).not.toContain(server.pid);
      expect(await drain('--label', `rack=${rack}`, '--resume')).toMatchObject({ code: 0 });
    }

    // A server that has never seen an old secret continues all sessions.
    const fresh = new CliProcess([], { program, within: ['env', ...variables, 'RSERPOOL_LABEL=host=fresh'] });
    await fresh.line('ready');
    expect((await drain('--server', hostname())).stdout.match(/is drained/g)).toHaveLength(3);
    expect(new Set(await nextAnswers())).toEqual(new Set([fresh.pid]));
    enough.abort();
    await load;
    await pool.close();
    expect((await runCli(['dump', first.enrp, ...keys.as('old-operator')])).stderr).toContain(
      'not from a trusted authority',
    );
  },
);
