// The long-lived roles, grouped by the kind of peer that passes them. Each scene also has a registrar.
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { runJobs } from '@rserpool/jobs';
import { AnsweringServer, readStatus } from '@rserpool/sara';
import { PoolElement, PoolUser, silent } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import { startLightWorker } from '../../../packages/jobs/test/light-worker.ts';
import { SipCall } from '../host-failures/peers/sip.ts';
import { readHttp } from '../host-failures/peers/sockets.ts';
import { addresses } from '../host-failures/row.ts';
import { resources } from './usage.ts';
import { retry } from './wave.ts';
import type { Peer, Wave } from './wave.ts';

export interface Scene {
  /** Command lines, by the name of the role. */
  readonly programs: Readonly<Record<string, string>>;
  /** Lets the peers of a wave come, and checks that the programs work with them. */
  visit(wave: Wave): Promise<void>;
}

const pool = 'churn';
const jobSlots = 50;
const quiet = { log: silent };
const member = { ...quiet, pool };
const urlOf = (port: number, path = '/'): string => `http://127.0.0.1:${port}${path}`;

/** A shell command that waits until this many jobs have started it. */
function barrier(jobs: number): string {
  const folder = `'${tmpdir()}/started'`;
  return `mkdir -p ${folder}/{}; until [ $(ls ${folder} | wc -l) -ge ${jobs} ]; do sleep 0.2; done`;
}

function join(wave: Wave, register: (peer: Peer) => Promise<PoolElement>): Promise<PoolElement[]> {
  return wave.each(async (peer) => {
    const element = await register(peer);
    wave.onEnd(() => (peer.crashes ? element.abort() : element.deregister()));
    return element;
  });
}

async function joinWithWebServers(wave: Wave): Promise<{ elements: PoolElement[]; ports: number[] }> {
  const ports: number[] = [];
  const elements = await join(wave, async ({ name }) => {
    const server = createServer((_request, response) => response.end(name));
    await once(server.listen(0, addresses.peers), 'listening');
    wave.onEnd(() => server.close().closeAllConnections());
    const { port } = server.address() as AddressInfo;
    const element = await PoolElement.register({ ...member, service: `tcp:${addresses.peers}:${port}` });
    ports.push(port);
    return element;
  });
  return { elements, ports };
}

function untilListed(
  wanted: readonly number[],
  list: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  return retry(async (signal) => {
    const listed = new Set(
      JSON.stringify([await list(signal)])
        .match(/\d+/g)
        ?.map(Number),
    );
    const missing = wanted.filter((number) => !listed.has(number));
    assert.deepEqual(missing, []);
  });
}

const idsOf = (elements: readonly PoolElement[]): number[] => elements.map(({ id }) => id);

export const scenes: Readonly<Record<string, Scene>> = {
  // Long-lived clients would move between the two registrars, and take their descriptors along.
  replicas: {
    programs: {
      'peer-registrar': `rserpool registrar --asap ${addresses.peers}:3864 --enrp ${addresses.peers}:9902 --peer ${addresses.peers}:9901`,
      dashboard: `rserpool dashboard ${addresses.peers}:9901 --interval 1s --listen 127.0.0.1:8005`,
    },
    async visit(wave) {
      const { elements } = await joinWithWebServers(wave);
      await using user = new PoolUser({ ...quiet, registrars: [`${addresses.peers}:3864`] });
      await untilListed(idsOf(elements), () => user.resolve(pool));
    },
  },

  'web-servers': {
    programs: {
      'proxy-http': `rserpool proxy ${pool} --listen 8000 --mode http --metrics 8010`,
      'proxy-tcp': `rserpool proxy ${pool} --listen 8001`,
      dns: `rserpool dns ${pool} --listen 8002`,
      discovery: `rserpool gateway ${pool} --listen 8003`,
      watch: 'library watch 8004',
    },
    async visit(wave) {
      const { elements, ports } = await joinWithWebServers(wave);
      const resolver = new Resolver();
      resolver.setServers(['127.0.0.1:8002']);
      await untilListed(idsOf(elements), (signal) => readHttp(urlOf(8004), signal));
      await untilListed(ports, (signal) => readHttp(urlOf(8003, '/v1/prometheus'), signal));
      await untilListed(ports, () => resolver.resolveSrv(`${pool}.pool`));
      for (const port of [8000, 8001]) await wave.reachAll((signal) => readHttp(urlOf(port), signal));
      await retry((signal) => readHttp(urlOf(8010, '/metrics'), signal));
    },
  },

  'call-servers': {
    programs: {
      connect: 'library connect 8000',
      gateway: `rserpool gateway ${pool} --listen 8001 --public-pool ${pool}`,
    },
    async visit(wave) {
      await join(wave, ({ name }) =>
        serve(pool, { who: () => name }, { ...quiet, methods: ['who'], policy: { name: 'round-robin' } }),
      );
      await Promise.all([
        wave.reachAll((signal) => readHttp(urlOf(8000), signal)),
        wave.reachAll(async (signal) => {
          const answer = await readHttp(urlOf(8001, `/v1/pools/${pool}/who`), signal, '{}');
          return /peer-[\d-]+/.exec(answer)?.[0] ?? answer;
        }),
      ]);
    },
  },

  'message-servers': {
    programs: { user: 'library user 8000' },
    async visit(wave) {
      await join(wave, ({ name }) =>
        PoolElement.register({
          ...member,
          commits: false,
          async serve(session) {
            for await (const message of session) if (message.text() === 'who') await session.send(name);
          },
        }),
      );
      await wave.reachAll((signal) => readHttp(urlOf(8000), signal));
    },
  },

  'sip-servers': {
    programs: {
      dispatcher: `rserpool sara dispatcher --pool ${pool} --admission calls --address ${addresses.peers} --http 127.0.0.1:8000`,
    },
    async visit(wave) {
      const elements = await join(wave, async () => {
        const server = await AnsweringServer.start({ host: addresses.peers, port: 0 }, pool, () => undefined);
        wave.onEnd(() => server.close());
        return PoolElement.register({ ...member, service: `udp:${addresses.peers}:${server.address.port}` });
      });
      await untilListed(idsOf(elements), () => readStatus({ host: '127.0.0.1', port: 8000 }));
      await wave.each(async (_phone, signal) => {
        const call = await SipCall.dial(
          { host: addresses.peers, port: 5060, transport: 'UDP' },
          pool,
          signal,
        );
        await call.hangUp();
      });
    },
  },

  workers: {
    programs: { run: `rserpool run --pool ${pool} echo :::: -` },
    async visit(wave) {
      await join(wave, () => startLightWorker(member));
      const run = wave.processes.get('run');
      assert(run !== undefined);
      await run.write(wave.peers.map(({ name }) => `${name}\n`).join(''));
      await wave.each(({ name }, signal) => run.stdout.take((line) => line === name, signal));
    },
  },

  clients: {
    programs: { serve: 'library serve', element: 'library element' },
    async visit(wave) {
      await wave.each(async (_client, signal) => {
        const client = connect<new () => { add(amount: number): number }>('counters', quiet);
        await wave.stayAfter(client, async () => {
          assert.equal(await client.session().add(2, { signal }), 2);
        });
      });
      await wave.each(async ({ name, crashes }, signal) => {
        const user = new PoolUser({ ...quiet, subscribe: true });
        await wave.stayAfter(user, async () => {
          const session = await user.openSession('echo', { commits: false });
          assert.equal((await session.request(name, { signal })).text(), name);
          if (crashes) session.abort();
        });
      });
    },
  },

  'job-clients': {
    programs: { worker: `rserpool serve scripting --pool ${pool} --allow-unsigned --jobs ${jobSlots}` },
    async visit(wave) {
      // The worker keeps a launcher for each slot that it has ever needed, so the first wave fills all slots at once.
      const command =
        wave.number === 1 ? `${barrier(Math.min(wave.peers.length, jobSlots))}; echo {}` : 'echo';
      await wave.each(async ({ name }, signal) => {
        let output = '';
        const write = (_to: string, data: Uint8Array): Promise<void> => {
          output += Buffer.from(data).toString();
          return Promise.resolve();
        };
        await runJobs({ words: [command, ':::', name] }, { pool, client: quiet, signal, write });
        assert.equal(output, `${name}\n`);
      });
    },
  },
};

/** One watch for each resource, which leaks it and has its name. */
export const plantedScene: Scene = {
  programs: Object.fromEntries(
    resources.map((name, index) => [name, `library watch ${8000 + index} ${name}`]),
  ),
  async visit(wave) {
    const { elements } = await joinWithWebServers(wave);
    for (const index of resources.keys())
      await untilListed(idsOf(elements), (signal) => readHttp(urlOf(8000 + index), signal));
  },
};
