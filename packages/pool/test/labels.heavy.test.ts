import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { afterEach, expect, test, vi } from 'vitest';
import { until } from '@rserpool/testkit/until';
import { parseLabels, PoolUser, silent } from '../src/index.ts';
import { ask, echo, newUser, startElement, startRegistrar } from './world.ts';

afterEach(() => vi.unstubAllEnvs());

async function answersOf(user: PoolUser, count: number): Promise<string> {
  const answers: string[] = [];
  while (answers.length < count)
    answers.push(await ask(await user.openSession('TestPool', { commits: false }), '?'));
  return answers
    .map(([mark]) => mark)
    .sort()
    .join('');
}

test.each([0, 60_000])(
  'clients prefer their zone, and leave it when it is empty (cache of %d ms)',
  async (staleCacheMs) => {
    const registrars = [await startRegistrar()];
    const start = (mark: string, zone: string) =>
      startElement(registrars, { serve: echo(mark), labels: { zone } });
    await start('F', 'far');
    const near = [await start('A', 'near'), await start('B', 'near')];
    const user = newUser(registrars, { preferLabels: { zone: 'near' }, staleCacheMs });
    expect(await answersOf(user, 4)).toBe('AABB');
    for (const element of near) await element.abort();
    expect(await answersOf(user, 1)).toBe('F');
  },
);

test('a required label holds against the recommendations of a server', async () => {
  const registrars = [await startRegistrar()];
  const labels = { track: 'canary' };
  await startElement(registrars, { serve: echo('stable') });
  const stable = await newUser(registrars).resolve('TestPool');
  const first = await startElement(registrars, {
    labels,
    serve: (served) => {
      served.recommend(stable);
      return echo('first')(served);
    },
  });
  const session = await newUser(registrars, { requireLabels: labels }).openSession('TestPool', {
    commits: false,
  });
  expect(await ask(session, '1')).toBe('first:1');
  await startElement(registrars, { serve: echo('second'), labels });
  await first.abort();
  expect(await ask(session, '2')).toBe('second:2');
  await expect(newUser(registrars, { requireLabels: { track: 'beta' } }).resolve('TestPool')).rejects.toThrow(
    "[no-element] pool 'TestPool': no server in service has the labels track=beta",
  );
});

test('every class reads the environment, and options take precedence', async () => {
  vi.stubEnv('RSERPOOL_TRANSPORT', 'tcp');
  vi.stubEnv('RSERPOOL_TLS_PSK_FILE', undefined);
  vi.stubEnv('RSERPOOL_SCOPE', 'production\n');
  vi.stubEnv('RSERPOOL_LABEL', 'zone=a, rack=7');
  const registrar = await startRegistrar({ log: silent });
  expect(registrar.asapAddress).toMatch(/^tcp:/);
  vi.stubEnv('RSERPOOL_REGISTRAR', registrar.asapAddress);
  await startElement([], { serve: echo(''), registrars: undefined });
  const [found] = await newUser([], { registrars: undefined, withLabels: true }).resolve('TestPool');
  const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as {
    version: string;
  };
  expect(found?.description).toEqual({
    labels: { host: hostname(), version: `rserpool-${version}`, zone: 'a', rack: '7' },
  });

  vi.stubEnv('RSERPOOL_REQUIRE_LABEL', 'zone=b');
  await expect(newUser([registrar]).resolve('TestPool')).rejects.toThrow('zone=b');
  for (const options of [{ environment: false }, { requireLabels: { zone: 'a' } }])
    expect(await newUser([registrar], options).resolve('TestPool')).toHaveLength(1);
});

test('RSERPOOL_PREFER_LABEL prefers matching servers, and falls back to others', async () => {
  const registrars = [await startRegistrar()];
  await startElement(registrars, { serve: echo('F'), labels: { zone: 'far' } });
  const near = await startElement(registrars, { serve: echo('N'), labels: { zone: 'near' } });
  vi.stubEnv('RSERPOOL_PREFER_LABEL', 'zone=near');
  const user = newUser(registrars);
  expect(await answersOf(user, 4)).toBe('NNNN');
  await near.abort();
  expect(await answersOf(user, 1)).toBe('F');
});

test('servers and clients pass over a registrar of another scope', async () => {
  const staging = await startRegistrar({ scope: 'staging', log: silent });
  const production = await startRegistrar({ scope: 'production' });
  await startElement([staging], { scope: 'staging', serve: echo('S') });
  const options = { scope: 'production', log: silent };
  for (let round = 0; round < 5; round++) {
    await startElement([staging, production], { ...options, serve: echo('P') });
    expect(await answersOf(newUser([staging, production], options), 1)).toBe('P');
  }
  expect(staging.state.pools[0]?.elements).toHaveLength(1);
});

test('a registrar with a scope refuses a server without one, and serves such a client', async () => {
  const logged: unknown[] = [];
  const registrar = await startRegistrar({
    scope: 'production',
    log: (_, event, fields) => logged.push([event, fields?.['text']]),
  });
  await startElement([registrar], { scope: 'production', serve: echo('P') });
  const step = /refuses servers without one.*RSERPOOL_SCOPE=production/;
  await until(() =>
    expect(startElement([registrar], { serve: echo('L'), timeoutMs: 300, log: silent })).rejects.toThrow(
      step,
    ),
  );
  expect(logged).toContainEqual(['request denied', expect.stringMatching(step)]);
  expect(registrar.engine.statistics.scopeConflicts).toBeGreaterThan(0);
  expect(await answersOf(newUser([registrar]), 4)).toBe('PPPP');
});

test('a registrar that a scope keeps from its peer tells clients why it does not know a pool', async () => {
  const unscoped = await startRegistrar({ log: silent });
  await startElement([unscoped], { serve: echo('U') });
  const scoped = await startRegistrar({ scope: 'production', peers: [unscoped.enrpAddress], log: silent });
  const user = newUser([scoped], { log: silent });
  const cause = /unknown pool: the pool may exist at other registrars.*RSERPOOL_SCOPE=production/;
  await until(() => expect(user.resolve('TestPool')).rejects.toThrow(cause));
  await expect(user.openSession('TestPool', { commits: false })).rejects.toThrow(cause);
});

test('a client uses a server of another scope if their registrar has none', async () => {
  const registrars = [await startRegistrar({ log: silent })];
  await startElement(registrars, { scope: 'staging', serve: echo('S'), log: silent });
  expect(await answersOf(newUser(registrars, { scope: 'production', log: silent }), 1)).toBe('S');
});

test.each<[unknown, string]>([
  [{ zone: undefined }, 'expected names with texts'],
  [new Map([['zone', 'a']]), 'expected names with texts'],
  [{ zone: '' }, "one line of text for 'zone'"],
  [{ zone: 'a\n@owner=b' }, "one line of text for 'zone'"],
  [{ '@owner': 'b' }, 'expected a name'],
  [{ zone: 'ü'.repeat(254) }, 'at most 512 bytes in all, got 514'],
])('the labels %o are refused', (labels, message) => {
  expect(() => new PoolUser({ requireLabels: labels as Record<string, string> })).toThrow(message);
});

test('labels are read as the command prints them', () => {
  expect(parseLabels(['zone=a,rack=7', 'note=x=1, y'], '--label')).toEqual({
    zone: 'a',
    rack: '7',
    note: 'x=1, y',
  });
  expect(() => parseLabels(['zone=a', 'zone=b'], '--label')).toThrow("one value for 'zone'");
});
