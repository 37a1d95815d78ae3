import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PoolElement, PoolUser, silent } from 'rserpool';
import type { Policy } from 'rserpool';
import { expect, onTestFinished, test } from 'vitest';
import { endAll, startRegistrar } from '@rserpool/testkit/cli-process';

const example = readFileSync(new URL('../../../examples/03-own-policy/choices.mjs', import.meta.url), 'utf8');
const reported = (sessions: number): Policy => ({
  name: 'other',
  type: 0x80000003,
  data: Uint8Array.of(sessions),
});

test('three registrars outlive a policy that throws, and its pool returns when the cause has gone', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-policy-'));
  onTestFinished(async () => {
    await endAll();
    rmSync(folder, { recursive: true });
  });
  const [file, cause] = [join(folder, 'mine.mjs'), join(folder, 'cause')];
  const head = `import { existsSync } from 'node:fs';
    const check = () => { if (existsSync(${JSON.stringify(cause)})) throw new Error('slip'); };`;
  writeFileSync(
    file,
    head + example.replace('update() {}', 'update: check').replace('const drawn =', 'check(); const drawn ='),
  );
  const option = ['--policy-module', `${file}:choices=64`];
  const first = await startRegistrar(...option);
  const all = [
    first,
    ...(await Promise.all([1, 2].map(() => startRegistrar(...option, '--peer', first.enrp)))),
  ];
  const events: string[] = [];
  const network = {
    registrars: [first.asap],
    log: (_level: string, event: string) => events.push(event),
    commits: false,
    serve: () => undefined,
  };
  const servers = await Promise.all([
    PoolElement.register({ ...network, pool: 'own', elementId: 1, policy: reported(1) }),
    PoolElement.register({ ...network, pool: 'own', elementId: 2, policy: reported(2) }),
    PoolElement.register({ ...network, pool: 'other', elementId: 3 }),
  ]);
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.deregister(100)));
  });
  const resolve = async (asap: string, pool: string): Promise<string> => {
    const user = new PoolUser({ registrars: [asap], log: silent });
    const found = await user.resolve(pool).then((listed) => listed.map(({ elementId }) => elementId), String);
    await user.close();
    return String(found);
  };
  const expectEverywhere = (pool: string, text: string): Promise<void> =>
    expect
      .poll(() => Promise.all(all.map(({ asap }) => resolve(asap, pool))), { timeout: 60_000 })
      .toEqual(all.map(() => expect.stringContaining(text) as unknown));

  await expectEverywhere('own', '1,2');
  writeFileSync(cause, '');
  servers[0].updatePolicy(reported(9));
  await expect.poll(() => events, { timeout: 60_000 }).toContain('registration refused');
  await expectEverywhere('own', 'policy choices has failed at the registrar');
  await expectEverywhere('other', '3');
  for (const { process } of all)
    expect(await process.line('choices, select(): slip', 'stderr')).toContain('mine.mjs:2:');
  rmSync(cause);
  await expectEverywhere('own', '2,1');
});
