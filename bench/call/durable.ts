// An order of durable steps in RSerPool, Restate and DBOS, each with its defaults, and a stream of words with and without a journal.
import { equal } from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import type { Call } from 'rserpool/rpc';
import { library } from './library.ts';
import { loadRival, rivalsFolder } from './rivals.ts';
import { change, isState, key, states } from './shapes.ts';
import type { System } from './shapes.ts';

const { Registrar, connect, serve } = library;

type RunStep = (name: string, act: () => Promise<unknown>) => Promise<unknown>;

async function order(count: number, step: RunStep): Promise<number> {
  for (let index = 0; index < count; index++)
    await step(`step ${index}`, () => Promise.resolve({ index, receipt: Math.random().toString(36) }));
  return count;
}

interface Speech {
  readonly count: number;
  /** Each word comes in a turn of its own, as from a model's socket. */
  readonly isSpread: boolean;
}

async function* speak({ count, isSpread }: Speech): AsyncGenerator<string> {
  for (let index = 0; index < count; index++) {
    if (isSpread) await nextTurn();
    yield `word${index} `;
  }
}

class Customer {
  orders = 0;

  async place(count: number, call: Call): Promise<number> {
    this.orders += 1;
    return order(count, (name, act) => call.step(name, act));
  }

  async *recorded(speech: Speech, call: Call): AsyncGenerator<string> {
    for await (const word of call.stream('model', () => speak(speech))) yield word;
  }

  async *plain(speech: Speech): AsyncGenerator<string> {
    for await (const word of speak(speech)) yield word;
  }
}

const ours = (method: 'place' | 'recorded' | 'plain'): System => ({
  async serve() {
    const { asapAddress } = await Registrar.start({
      asap: '127.0.0.1:0',
      enrp: '127.0.0.1:0',
      transport: 'tcp',
    });
    await serve('customers', Customer, {
      registrars: [asapAddress],
      transport: 'tcp',
      key,
      methods: ['place', 'recorded', 'plain'],
      readAhead: ['plain'],
    });
    return asapAddress;
  },
  connect(address) {
    const pool = connect<typeof Customer>('customers', {
      registrars: [address],
      transport: 'tcp',
    });
    return Promise.resolve(async (shape, _, count) => {
      const session = pool.session();
      let got = 0;
      if (method === 'place') got = await session.place(count);
      else
        for await (const word of session[method]({ count, isSpread: shape === 'words one by one' }))
          got += Number(word !== '');
      equal(got, count);
    });
  },
});

async function whenReady(attempt: () => unknown): Promise<void> {
  for (let left = 300; ; left--) {
    try {
      await attempt();
      return;
    } catch (thrown) {
      if (left === 0) throw thrown;
      await sleep(200);
    }
  }
}

/** @returns what ends it, and removes its folder */
function startIn(cwd: string, [program = '', ...args]: string[], env = {}): () => Promise<void> {
  const child = spawn(program, args, { cwd, env: { ...process.env, ...env }, stdio: 'ignore' });
  const ended = once(child, 'exit');
  return async () => {
    child.kill('SIGINT');
    await ended;
    rmSync(cwd, { recursive: true });
  };
}

interface RestateSdk {
  service(definition: object): unknown;
  object(definition: object): unknown;
  createEndpointHandler(options: object): () => void;
}
interface RestateClients {
  connect(options: object): {
    serviceClient(service: object): { place(count: number): Promise<number> };
    objectClient(object: object, key: string): { change(shape: string): Promise<number> };
  };
}
interface RestateState {
  get(name: string): Promise<object | null>;
  set(name: string, value: object): void;
}

/** A virtual object is Restate's counterpart of a named session. */
async function changeObject(context: RestateState, shape: keyof typeof states): Promise<number> {
  const state = (await context.get('state')) ?? new states[shape]();
  const result = change(shape, state);
  context.set('state', state);
  return result;
}

const restate: System = {
  isRival: true,
  async serve() {
    const sdk = (await loadRival('@restatedev/restate-sdk')) as RestateSdk;
    const [own, ingress, admin, fabric] = await freePorts(4);
    const place = (context: { run: RunStep }, count: number): Promise<number> =>
      order(count, (name, act) => context.run(name, act));
    const services = [
      sdk.service({ name: 'orders', handlers: { place } }),
      sdk.object({ name: 'visitors', handlers: { change: changeObject } }),
    ];
    createServer(sdk.createEndpointHandler({ services, logger: () => undefined })).listen(own, '127.0.0.1');
    const build = `@restatedev/restate-server-${process.platform}-${process.arch}`;
    const program = join(rivalsFolder, 'node_modules', build, 'bin/restate-server');
    this.stop = startIn(
      mkdtempSync(join(tmpdir(), 'restate-')),
      [program, '--bind-ip', '127.0.0.1', '--advertised-host', '127.0.0.1'],
      {
        RESTATE_DISABLE_TELEMETRY: 'true',
        RESTATE_LOG_FILTER: 'error',
        RESTATE_BIND_PORT: fabric,
        RESTATE_INGRESS__BIND_PORT: ingress,
        RESTATE_ADMIN__BIND_PORT: admin,
      },
    );
    const body = JSON.stringify({ uri: `http://127.0.0.1:${own}` });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    await whenReady(async () =>
      equal((await fetch(`http://127.0.0.1:${admin}/deployments`, request)).ok, true),
    );
    return `http://127.0.0.1:${ingress}`;
  },
  async connect(url) {
    const clients = (await loadRival('@restatedev/restate-sdk-clients')) as RestateClients;
    const ingress = clients.connect({ url });
    const orders = ingress.serviceClient({ name: 'orders' });
    await whenReady(() => orders.place(1));
    return async (shape, visitor, count) =>
      isState(shape)
        ? ingress.objectClient({ name: 'visitors' }, `${shape} ${visitor}`).change(shape)
        : equal(await orders.place(count), count);
  },
};

interface Dbos {
  registerWorkflow<Workflow>(workflow: Workflow, options: object): Workflow;
  runStep(act: () => Promise<unknown>, options: object): Promise<unknown>;
  setConfig(config: object): void;
  launch(): Promise<void>;
}

/** It runs in the caller's process. */
const dbos: System = {
  isRival: true,
  async serve(address) {
    const cwd = mkdtempSync(join(tmpdir(), 'postgres-'));
    const where = ['-h', '127.0.0.1', '-p', address.split(':')[1] ?? ''];
    // PostgreSQL needs a user other than root.
    const user = process.getuid?.() === 0 ? ['unshare', '--map-user=65534', '--map-group=65534'] : [];
    const command = (name: string): string[] => [...user, join(rivalsFolder, 'postgres/bin', name)];
    execFileSync('env', [...command('initdb'), '-D', 'data', '-U', 'postgres', '-A', 'trust'], { cwd });
    this.stop = startIn(cwd, [...command('postgres'), '-D', 'data', '-k', cwd, ...where]);
    await whenReady(() => execFileSync('env', [...command('pg_isready'), ...where]));
    return `postgresql://postgres:none@${address}/orders`;
  },
  async connect(systemDatabaseUrl) {
    const { DBOS } = (await loadRival('@dbos-inc/dbos-sdk')) as { DBOS: Dbos };
    const workflow = (count: number): Promise<number> =>
      order(count, (name, act) => DBOS.runStep(act, { name }));
    const place = DBOS.registerWorkflow(workflow, { name: 'place' });
    DBOS.setConfig({ name: 'orders', systemDatabaseUrl, logLevel: 'error', runAdminServer: false });
    await DBOS.launch();
    return async (_shape, _visitor, count) => equal(await place(count), count);
  },
};

export const durable = {
  steps: ours('place'),
  recorded: ours('recorded'),
  plain: ours('plain'),
  restate,
  dbos,
};
