// Processes of this tree and of the last release continue each other's calls. An HTTP server without any of their code counts the effects.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { Registrar, silent } from 'rserpool';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cleanUp, current, project } from '../../releases/project.ts';

const programs = new URL('versions', import.meta.url).href;
const installs = {
  '1.0.0': project(await builtRelease(lastRelease), programs),
  'this tree': project(current, programs),
};
type Kind = keyof typeof installs;
const kinds = Object.keys(installs) as Kind[];
const pairs = kinds.flatMap((one) => kinds.map((other) => [one, other] as const));

interface Effect {
  readonly order: string;
  readonly step: string;
  readonly key: string;
  readonly pid: number;
}

/** Every request, also a repeated one. Its answer is its place here, so no price is quoted twice. */
const effects: Effect[] = [];
/** What happens to the next request that ships an order. */
const faults = new Map<string, 'hang' | 'fail'>();

function answer(effect: Effect, response: ServerResponse): void {
  const fault = effect.step === 'ship' ? faults.get(effect.order) : undefined;
  const place = effects.push(effect) - 1;
  if (fault !== undefined) faults.delete(effect.order);
  if (fault !== 'hang') response.writeHead(fault === 'fail' ? 503 : 200).end(String(place));
}

const outside = createServer(
  (request, response) => void json(request).then((effect) => answer(effect as Effect, response)),
);
const effectsOf = (order: string): Effect[] => effects.filter((effect) => effect.order === order);
const priceOf = (order: string): number => effects.findIndex((effect) => effect.order === order);

const registrars: Registrar[] = [];
const clients = {} as Record<Kind, CliProcess>;

function start(kind: Kind, program: string, ...args: string[]): CliProcess {
  return new CliProcess(args, { program: join(installs[kind], program) });
}

async function startRegistrar(): Promise<string> {
  const anyPort = '127.0.0.1:0';
  const registrar = await Registrar.start({ asap: anyPort, enrp: anyPort, transport: 'tcp', log: silent });
  registrars.push(registrar);
  return registrar.asapAddress;
}

async function startServer(kind: Kind, registrar: string): Promise<CliProcess> {
  const { port } = outside.address() as AddressInfo;
  const server = start(kind, 'server.mjs', registrar, `http://127.0.0.1:${port}`);
  await server.event('ready');
  return server;
}

interface Request {
  readonly input: { readonly order: string };
  readonly key?: string;
  readonly from?: unknown;
}

function checkOut(kind: Kind, registrar: string, request: Request): Promise<Record<string, unknown>> {
  const client = clients[kind];
  const event = crypto.randomUUID();
  client.input(`${JSON.stringify({ event, registrar, ...request })}\n`);
  return client.event(event);
}

const steps = ['quote', 'card', 'charge', 'ship'];

/** The first server has run every step, and the second only the last one again, with its key. */
function expectContinued(order: string, first: CliProcess, second: CliProcess) {
  const got = effectsOf(order);
  expect(
    got.map(({ step, pid }) => [step, pid]),
    JSON.stringify(got),
  ).toEqual([...steps.map((step) => [step, first.pid]), ['ship', second.pid]]);
  expect(got.at(-1)?.key, order).toBe(got.at(-2)?.key);
  expect(new Set(got.map(({ key }) => key)).size, order).toBe(steps.length);
}

beforeAll(async () => {
  await once(outside.listen(0, '127.0.0.1'), 'listening');
  for (const kind of kinds) clients[kind] = start(kind, 'client.mjs');
});

afterAll(async () => {
  await cleanUp();
  outside.close().closeAllConnections();
  await Promise.all(registrars.map((registrar) => registrar.stop()));
});

test.each(pairs)('a server of %s is killed in a step, and one of %s continues', async (killed, successor) => {
  const registrar = await startRegistrar();
  const first = await startServer(killed, registrar);
  const calls = kinds.flatMap((client) =>
    ['session', 'key'].map((scope) => {
      const order = `${killed} to ${successor}, client ${client}, ${scope}`;
      faults.set(order, 'hang');
      const request = { input: { order }, ...(scope === 'key' && { key: order }) };
      return { order, scope, reply: checkOut(client, registrar, request) };
    }),
  );
  await until(() => calls.every(({ order }) => !faults.has(order)));
  const second = await startServer(successor, registrar);
  first.kill('SIGKILL');

  for (const { order, scope, reply } of calls) {
    const { result, message } = await reply;
    expect(result ?? message, order).toEqual({
      cents: priceOf(order),
      declined: 'expired',
      ...(scope === 'session' && { number: 1 }),
    });
    expectContinued(order, first, second);
  }
  second.kill('SIGKILL');
});

describe('with a pool of each kind', () => {
  const pools = {} as Record<Kind, { registrar: string; server: CliProcess }>;

  beforeAll(async () => {
    for (const kind of kinds) {
      const registrar = await startRegistrar();
      pools[kind] = { registrar, server: await startServer(kind, registrar) };
    }
  });

  test.each(pairs)(
    'all others continue the tokens of a client of %s at a server of %s',
    async (client, server) => {
      const home = pools[server];
      for (const [nextClient, nextServer] of pairs) {
        const order = `token of ${client} at ${server}, for ${nextClient} at ${nextServer}`;
        const [input, away] = [{ order }, pools[nextServer]];
        faults.set(order, 'fail');
        const failed = await checkOut(client, home.registrar, { input });
        expect(failed, order).toMatchObject({ code: 'unfinished' });

        const resumed = await checkOut(nextClient, away.registrar, { input, from: failed['token'] });
        expect(resumed, order).toMatchObject({
          result: { cents: priceOf(order), declined: 'expired', number: 1 },
        });
        expectContinued(order, home.server, away.server);

        const back = { input: { order: `${order}, and back` }, from: resumed['token'] };
        expect(await checkOut(client, home.registrar, back), order).toMatchObject({ result: { number: 2 } });
      }
    },
  );

  test.each(['token', 'key'])(
    'all clients and servers derive the same step keys from one %s',
    async (scope) => {
      const { token } = await checkOut('1.0.0', pools['1.0.0'].registrar, {
        input: { order: 'first' },
      });
      const order = `the same ${scope}`;
      const request = { input: { order }, ...(scope === 'key' ? { key: order } : { from: token }) };
      for (const [client, server] of pairs) await checkOut(client, pools[server].registrar, request);
      const keys = effectsOf(order).map(({ key }) => key);
      expect(new Set(keys).size).toBe(steps.length);
      expect(keys).toEqual(pairs.flatMap(() => keys.slice(0, steps.length)));
    },
  );
});
