import { connect as connectTcp, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { policyValues } from '@rserpool/wire';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';
import type { Policy, PolicyDefinition, PolicyMember } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import { describe, expect, onTestFinished, test } from 'vitest';
import { FollowedPool, GatewayMetrics, startTcpProxy } from '../src/index.ts';
import { host, listen, portOf } from './pools.ts';

/** The first server is the best by no measure, so that a client that ignores the policy shows. */
const servers = [
  { weight: 2, priority: 1, load: 0.72, degradation: 0.0011 },
  { weight: 1, priority: 7, load: 0.1, degradation: 0.19 },
  { weight: 8, priority: 7, load: 0.21, degradation: 0.031 },
  { weight: 1, priority: 3, load: 0.93, degradation: 0.0007 },
];
type Server = (typeof servers)[number];
/** The table of docs/rserpool/policies.md. `n` counts the server's selections. */
type Rule =
  { lowest: (server: Server, n: number) => number } | { chance: (server: Server, n: number) => number };

const rules: Record<keyof typeof policyValues, Rule> = {
  'round-robin': { lowest: () => 0 },
  'weighted-round-robin': { lowest: ({ weight }, n) => (n + 1) / weight },
  random: { chance: () => 1 },
  'weighted-random': { chance: ({ weight }) => weight },
  priority: { lowest: ({ priority }) => -priority },
  'least-used': { lowest: ({ load }) => load },
  'least-used-degradation': { lowest: ({ load, degradation }, n) => load + n * degradation },
  'priority-least-used': { lowest: ({ load, degradation }) => load + degradation },
  'randomized-least-used': { chance: ({ load }) => 1 - load },
  'priority-least-used-degradation': { lowest: ({ load, degradation }, n) => load + (n + 1) * degradation },
  'randomized-least-used-degradation': { chance: ({ load, degradation }, n) => 1 - load - n * degradation },
  'randomized-priority-least-used': { chance: ({ load, degradation }) => 1 - load - degradation },
  'randomized-priority-least-used-degradation': {
    chance: ({ load, degradation }, n) => 1 - load - (n + 1) * degradation,
  },
  'weighted-random-dpf': { chance: ({ weight }) => weight },
  'least-used-dpf': { lowest: ({ load }) => load },
  'least-used-degradation-dpf': { lowest: ({ load, degradation }, n) => load + n * degradation },
  'priority-least-used-dpf': { lowest: ({ load }) => load },
  'priority-least-used-degradation-dpf': {
    lowest: ({ load, degradation }, n) => load + (n + 1) * degradation,
  },
};

/** How many of these selections each server gets, on average. */
function expectedCounts(rule: Rule, selections: number): number[] {
  let counts = servers.map(() => 0);
  for (let made = 0; made < selections; made++) {
    const values = servers.map((server, index) => {
      const n = counts[index] ?? 0;
      return 'lowest' in rule ? rule.lowest(server, n) + n * 1e-9 : Math.max(0, rule.chance(server, n));
    });
    const [lowest, sum] = [values.indexOf(Math.min(...values)), values.reduce((all, one) => all + one)];
    const shares = values.map((value, index) => ('lowest' in rule ? Number(index === lowest) : value / sum));
    counts = counts.map((count, index) => count + (shares[index] ?? 0));
  }
  return counts;
}

/** A custom policy that sorts by identifier, and begins where `startOf` says for the nth selection. */
function custom(startOf: (nth: number, size: number) => number): PolicyDefinition {
  return {
    name: 'custom',
    type: 0x80000001,
    accepts: () => true,
    createOrder<M extends PolicyMember>() {
      const members = new Set<M>();
      let selections = 0;
      return {
        add: (member: M) => void members.add(member),
        update: () => undefined,
        remove: (member: M) => void members.delete(member),
        select(items: number) {
          const all = [...members].sort((one, other) => one.elementId - other.elementId);
          const start = startOf(selections++, all.length);
          return [...all.slice(start), ...all.slice(0, start)].slice(0, items);
        },
      };
    },
  };
}

interface Network {
  readonly registrars: string[];
  readonly log: typeof silent;
}
/** Starts the servers, and a client with default options. @returns what tells the identifier of the next server */
type Way = (
  elements: { elementId: number; policy: Policy }[],
  network: Network,
  client: { policies: PolicyDefinition[]; staleCacheMs?: number },
) => Promise<() => Promise<number>>;

async function keep(starting: Promise<PoolElement>): Promise<void> {
  const element = await starting;
  onTestFinished(() => element.abort());
}

const ways: Record<string, Way> = {
  async connect(elements, network, client) {
    for (const element of elements)
      await keep(
        serve(
          'P',
          { who: () => element.elementId },
          { ...network, ...element, methods: ['who'], signals: false },
        ),
      );
    const pool = connect<{ who: () => number }>('P', { ...network, ...client });
    onTestFinished(() => pool.close());
    return () => pool.who();
  },
  async openSession(elements, network, client) {
    for (const element of elements)
      await keep(
        PoolElement.register({ ...network, ...element, pool: 'P', commits: false, serve: () => undefined }),
      );
    const user = new PoolUser({ ...network, ...client });
    onTestFinished(() => user.close());
    return () =>
      new Promise((resolve, reject) => {
        user.openSession('P', { commits: false }).then((session) => {
          resolve(session.state.element?.elementId ?? 0);
          session.abort();
        }, reject);
      });
  },
  async proxy(elements, network, client) {
    for (const element of elements) {
      const port = await listen(createServer((socket) => socket.end(String(element.elementId))));
      await keep(PoolElement.register({ ...network, ...element, pool: 'P', service: `tcp:${port}` }));
    }
    const pool = new FollowedPool('P', { ...network, ...client });
    onTestFinished(() => pool.close());
    const options = { listen: { host, port: 0 }, maxConnections: 100, log: silent };
    const port = await portOf(startTcpProxy(pool, { ...options, metrics: new GatewayMetrics([pool]) }));
    return async () => Number(await text(connectTcp({ host, port })));
  },
};

describe.each(Object.entries(ways))('through %s', (wayName, way) => {
  async function spread(
    policyOf: (server: Server) => Policy,
    { selections = 24, atOnce = 1, atRegistrar = [] as PolicyDefinition[], atClient = false, cache = {} },
  ): Promise<number[]> {
    const local = { asap: `${host}:0`, enrp: `${host}:0`, log: silent };
    const registrar = await Registrar.start({ ...local, policies: atRegistrar });
    onTestFinished(() => registrar.stop());
    const elements = servers.map((server, index) => ({ elementId: index + 1, policy: policyOf(server) }));
    const network = { registrars: [registrar.asapAddress], log: silent };
    const next = await way(elements, network, { ...cache, policies: atClient ? atRegistrar : [] });
    const selected: number[] = [];
    while (selected.length < selections)
      selected.push(...(await Promise.all(Array.from({ length: atOnce }, next))));
    return elements.map(({ elementId }) => selected.filter((id) => id === elementId).length);
  }

  function expectNear(counts: number[], expected: number[], tolerance: number): void {
    const errors = counts.map((count, index) => Math.abs(count - (expected[index] ?? 0)));
    expect(Math.max(...errors), `${counts.join('/')}, expected ${expected.join('/')}`).toBeLessThanOrEqual(
      tolerance,
    );
  }

  const cases = Object.entries(rules).flatMap(([name, rule]) =>
    ('lowest' in rule ? [1, 24] : [1]).map((atOnce) => ({ name: name as keyof typeof rules, rule, atOnce })),
  );
  test.each(cases)('$name does what its page says, $atOnce at once', async ({ name, rule, atOnce }) => {
    const policyOf = (server: Server): Policy => {
      const values = policyValues[name].map((field) => [
        field,
        field in server ? server[field as keyof Server] : 0,
      ]);
      return { name, ...Object.fromEntries(values) } as Policy;
    };
    const selections = 'lowest' in rule ? 24 : 200;
    // A slow client asks the registrar again, whose round is another one. By chance: five standard deviations.
    const tolerance = 'lowest' in rule ? 2 : 2.5 * Math.sqrt(selections);
    expectNear(await spread(policyOf, { selections, atOnce }), expectedCounts(rule, selections), tolerance);
  });

  const customPolicy = (): Policy => ({ name: 'other', type: 0x80000001, data: new Uint8Array() });
  test.each([true, false])('a custom policy keeps its state; the client has it: %s', async (atClient) => {
    const atRegistrar = [custom((nth, size) => nth % size)];
    expectNear(await spread(customPolicy, { atRegistrar, atClient }), [6, 6, 6, 6], 2);
  });

  test.each([true, false])('a custom policy keeps its favourite; the client has it: %s', async (atClient) => {
    const atRegistrar = [custom((_nth, size) => size - 1)];
    expect(await spread(customPolicy, { atRegistrar, atClient })).toEqual([0, 0, 0, 24]);
  });

  if (wayName !== 'proxy')
    test('a client without the custom policy obeys its own staleCacheMs, and takes turns', async () => {
      const atRegistrar = [custom((_nth, size) => size - 1)];
      expectNear(
        await spread(customPolicy, { atRegistrar, cache: { staleCacheMs: 600_000 } }),
        [6, 6, 6, 6],
        1,
      );
    });
});
