// Every callback whose async context docs/rpc/middleware.md states, with twenty concurrent users, queueing and a failover.
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { connect as connectBrowser } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';
import { testPool } from '../sctp-test-pool.ts';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { silent } from '../../src/index.ts';
import type { ServedSession } from '@rserpool/pool';
import type { Call, Pool } from '../../src/index.ts';
import { deferred } from '../../../pool/src/waiting.ts';
import { all, servedPool } from '../calls-world.ts';
import { ContextAudit, users } from './context-audit.ts';
import { appOf, key, url } from '../web-app.ts';
import { ask, newUser, startElement, startRegistrar } from '../../../pool/test/world.ts';

const patient = { timeoutMs: Infinity, silenceTimeoutMs: 60_000 };

const serverEntryPoints = [
  'hook',
  'owner',
  'schema',
  'constructor',
  'migrate',
  'handler',
  'handler after a step',
  'step',
  'source',
  'abort listener of a source',
  'stream',
  'finally of a stream',
  'mapItems',
  'abort listener of a call',
  'log of an exception',
];

/** @param outerLogin the login that code outside of the hook must see */
function auditedService(audit: ContextAudit, outerLogin: (user: string) => string) {
  const userOf = (call: Call): string => call.meta['http.authorization'] ?? '';
  const check = (entryPoint: string, user: string): void => audit.check(entryPoint, user, `verified ${user}`);
  const failover = deferred();
  const constructorLogins = new Map<object, string | undefined>();
  class Account {
    user = '';

    constructor() {
      constructorLogins.set(this, audit.login.getStore());
    }

    async open(user: string): Promise<string | undefined> {
      audit.login.run(constructorLogins.get(this) ?? '', () =>
        audit.check('constructor', user, outerLogin(user)),
      );
      this.user = await nextTurn(user);
      check('handler', user);
      return audit.login.getStore();
    }

    async *pay(user: string, call: Call): AsyncGenerator<string> {
      yield* call.stream('progress', async function* ({ signal }) {
        signal.addEventListener('abort', () => check('abort listener of a source', user));
        check('source', user);
        await failover.promise;
        yield 'paying';
      });
      await call.step('charge', () => check('step', user));
      check('handler after a step', user);
    }

    async *follow(user: string, { signal }: Call): AsyncGenerator<string> {
      signal.addEventListener('abort', () => check('abort listener of a call', user));
      try {
        yield 'news';
        if (!signal.aborted) await once(signal, 'abort');
      } finally {
        check('finally of a stream', user);
      }
    }

    async *list(user: string): AsyncGenerator<number> {
      for (const item of [1, 2]) {
        yield await nextTurn(item);
        check('stream', user);
      }
    }

    fail(user: string): void {
      throw new Error(user);
    }
  }
  const options = {
    key,
    methods: ['open', 'pay', 'follow', 'list', 'fail'],
    maxConcurrentCalls: 2,
    maxQueuedCalls: 100,
    async around(call: Call, next: () => Promise<unknown>) {
      audit.check('hook', userOf(call), outerLogin(userOf(call)));
      await nextTurn();
      return audit.login.run(`verified ${userOf(call)}`, next);
    },
    owner(call: Call) {
      check('owner', userOf(call));
      return userOf(call);
    },
    inputs: { open: z.string().superRefine((user) => check('schema', user)) },
    migrate(state: unknown) {
      const { user } = state as Account;
      if (user !== '') audit.check('migrate', user, outerLogin(user));
    },
    mapItems(item: unknown, call: Call) {
      check('mapItems', userOf(call));
      return item;
    },
    log(_level: string, event: string, fields?: Record<string, unknown>) {
      const user = /user\d+/.exec(String(fields?.['text']))?.[0];
      if (user === undefined) return;
      if (event === 'handler threw') audit.check('log of an exception', user, `verified ${user}`);
      else audit.check('log of a failed request', user, outerLogin(user));
    },
  } as const;
  return { Account, options, failover };
}

type Service = ReturnType<typeof auditedService>;

async function deployWithServe(audit: ContextAudit, { Account, options }: Service) {
  const { newClient, replace } = await audit.login.run('startup', () => servedPool(Account, options));
  const client = newClient({
    ...patient,
    around(call, next) {
      call.meta['http.authorization'] = audit.login.getStore() ?? '';
      return next();
    },
  });
  return { client, failOver: () => audit.login.run('startup', () => replace('abort')) };
}

function deployWithHandler(audit: ContextAudit, { Account, options }: Service) {
  const newInstance = () => ({
    route: audit.login.run('startup', () => handler(Account, { ...options, pool: 'accounts' })),
    crash: new AbortController(),
  });
  let instance = newInstance();
  const client = connectBrowser<typeof Account>(url, {
    ...patient,
    headers: () => ({ authorization: audit.login.getStore() ?? '' }),
    fetch(to, init) {
      const signal = AbortSignal.any([instance.crash.signal, ...(init.signal ? [init.signal] : [])]);
      const request = new Request(to, { ...init, signal });
      return audit.login.run(`request of ${request.headers.get('authorization')}`, instance.route, request);
    },
  });
  onTestFinished(() => client.close());
  const failOver = (): void => {
    instance.crash.abort();
    instance = newInstance();
  };
  return { client: client as unknown as Pool<typeof Account>, failOver };
}

describe('servers of calls', () => {
  test.each([
    { name: 'serve', deploy: deployWithServe, outerLogin: () => 'startup' },
    { name: 'handler', deploy: deployWithHandler, outerLogin: (user: string) => `request of ${user}` },
  ])('$name runs each call in its own context', async ({ deploy, outerLogin }) => {
    const audit = new ContextAudit();
    const service = auditedService(audit, outerLogin);
    const { client, failOver } = await deploy(audit, service);
    const visits = audit.asEachUser(async (user) => {
      const account = client.session();
      const seen = [await account.open(user), await all(account.pay(user)), await all(account.list(user))];
      await expect(account.fail(user)).rejects.toMatchObject({ code: 'failed' });
      await account.follow(user)[Symbol.asyncIterator]().next();
      await account.close();
      return seen;
    });
    await until(() => audit.ownersAt('source') === users.length);
    await failOver();
    service.failover.resolve();
    expect(await visits).toEqual(users.map((user) => [`verified ${user}`, ['paying'], [1, 2]]));
    await until(() => audit.ownersAt('finally of a stream') === users.length);
    audit.expectClean(serverEntryPoints);
  });

  test('the first calls to a handler of an object run in their own requests', async () => {
    const audit = new ContextAudit();
    const whoAmI = () => nextTurn(audit.login.getStore());
    const route = handler({ whoAmI }, { pool: 'site', key, methods: ['whoAmI'], maxConcurrentCalls: 2 });
    const site = connectBrowser<typeof route>(url, {
      ...patient,
      fetch: (to, init) => route(new Request(to, init)),
    });
    expect(await audit.asEachUser(() => site.whoAmI())).toEqual(users);
  });

  test('the servers of a test pool do not inherit the context of whoever crashes them', async () => {
    const { login } = new ContextAudit();
    const handlers = { whoAmI: () => login.getStore() };
    const pool = await login.run('startup', () =>
      testPool(handlers, { log: silent, client: patient, methods: ['whoAmI'] }),
    );
    onTestFinished(() => pool.close());
    await login.run('admin', () => pool.crashServers());
    expect(await pool.whoAmI()).toBe('startup');
  });
});

describe('clients of calls', () => {
  test("hooks, listeners and uploads run in their caller's context, also after a failover", async () => {
    const audit = new ContextAudit();
    let waitingCalls = 0;
    const { newClient, replace } = await servedPool({
      async firstRows(rows: AsyncIterable<string>, call: Call) {
        if (call.attempt === 1) {
          waitingCalls++;
          await once(call.signal, 'abort');
        }
        const taken = [];
        for await (const row of rows) if (taken.push(row) === 40) break;
        return [...new Set(taken)];
      },
    });
    const client = newClient({
      ...patient,
      onFailover: () => audit.checkCurrent('onFailover'),
      around(call, next) {
        const user = call.meta['user'] ?? '';
        audit.check('hook', user);
        call.on('attempt', ({ attempt }) => audit.check(`attempt ${attempt}`, user));
        call.on('lost', () => audit.check('lost', user));
        return next();
      },
    });
    async function* rowsOf(user: string): AsyncGenerator<string> {
      try {
        for (;;) yield await Promise.resolve(`row of ${audit.login.getStore()}`);
      } finally {
        audit.check('finally of an upload', user);
      }
    }
    const uploads = audit.asEachUser((user) => client.firstRows(rowsOf(user), { meta: { user } }));
    await until(() => waitingCalls === users.length);
    await replace('abort');
    expect(await uploads).toEqual(users.map((user) => [`row of ${user}`]));
    await until(() => audit.ownersAt('finally of an upload') === users.length);
    audit.expectClean(['hook', 'attempt 1', 'lost', 'onFailover', 'attempt 2', 'finally of an upload']);
  });

  test('users that share one session upload their own rows', async () => {
    const audit = new ContextAudit();
    const { newClient } = await servedPool(
      class {
        put(rows: AsyncIterable<unknown>) {
          return all(rows);
        }
      },
    );
    const session = newClient(patient).session();
    async function* rows(): AsyncGenerator {
      yield await nextTurn(audit.login.getStore());
    }
    expect(await audit.asEachUser(() => session.put(rows()))).toEqual(users.map((user) => [user]));
  });

  test('users that share one session of the browser client send their own headers', async () => {
    const audit = new ContextAudit();
    class Site {
      whoAmI(_: undefined, call: Call) {
        return call.meta['http.authorization'];
      }
    }
    const { open, storage } = appOf<typeof Site>(2, { methods: ['whoAmI'] }, Site);
    const session = open({ headers: () => ({ authorization: audit.login.getStore() ?? '' }) }).session({
      storage,
    });
    expect(await audit.asEachUser(() => session.whoAmI())).toEqual(users);
  });

  test("a call that 'onFailover' makes waits behind the earlier calls of its session", async () => {
    class Notes {
      notes: string[] = [];
      add(note: string): string[] {
        this.notes.push(note);
        return this.notes;
      }
    }
    const { newClient, replace } = await servedPool(Notes);
    const noted = deferred<Promise<string[]>>();
    const onFailover = (): void => noted.resolve(session.add('failover'));
    const session = newClient({ ...patient, onFailover, around: (_, next) => next() }).session();
    await session.add('first');
    await replace('abort');
    await Promise.all([session.add('second'), session.add('third')]);
    expect(await noted.promise).toEqual(['first', 'second', 'third', 'failover']);
  });
});

test("a server's callbacks and a registrar's listeners run in the context of their startup", async () => {
  const audit = new ContextAudit();
  const registrar = await audit.login.run('registrar', () => startRegistrar());
  registrar.on('event', () => audit.check('event of the registrar', 'registrar'));
  const healthy = (): boolean => {
    audit.check('healthy', 'startup');
    return true;
  };
  const server = await audit.login.run('startup', () =>
    startElement([registrar], { serve: () => undefined, healthy }),
  );
  server.on('event', () => audit.check('event of the server', 'startup'));
  server.signal.addEventListener('abort', () => audit.check('abort listener', 'startup'));
  await audit.login.run('admin', () => server.deregister(60_000));
  const entryPoints = ['event of the registrar', 'healthy', 'event of the server', 'abort listener'];
  await until(() => entryPoints.every((entryPoint) => audit.ownersAt(entryPoint) === 1));
  audit.expectClean([]);
});

test('each session of the message API has its own context at both ends', async () => {
  const audit = new ContextAudit();
  const registrars = [await startRegistrar()];
  let sessionCount = 0;
  async function serve(session: ServedSession): Promise<void> {
    const owner = `session ${++sessionCount}`;
    audit.check('serve', owner, 'startup');
    audit.login.enterWith(owner);
    for (const event of ['state', 'drain', 'end'] as const)
      session.on(event, () => audit.check(event, owner));
    session.signal.addEventListener('abort', () => audit.check('abort listener', owner));
    session.on('drain', () => void session.close());
    for await (const message of session) {
      audit.check('message', owner);
      session.saveState({ private: message.data });
      await session.send(message.data);
    }
  }
  const cookies = { keys: new Map([[1, new Uint8Array(32)]]), sealingKeyId: 1 };
  const start = () => audit.login.run('startup', () => startElement(registrars, { serve, cookies }));
  const first = await start();
  first.on('status', () => audit.check('status', 'startup'));
  const poolUser = audit.login.run('startup', () => newUser(registrars));
  poolUser.on('event', () => audit.check('event of the pool user', 'startup'));
  const sessions = await audit.asEachUser(async (user) => {
    const session = await poolUser.openSession('TestPool', {
      commits: false,
      timeoutMs: Infinity,
      deriveState: (reply) => {
        audit.check('deriveState', reply.text());
        return undefined;
      },
    });
    for (const event of ['cookie', 'disconnect', 'failover', 'close'] as const)
      session.on(event, () => audit.check(event, user));
    await ask(session, user);
    return session;
  });
  await start();
  await audit.login.run('admin', () => first.drain(60_000));
  expect(await audit.asEachUser((user) => ask(sessions[0] ?? expect.unreachable(), user))).toEqual(users);
  await until(() => audit.ownersAt('state') === users.length);
  await audit.login.run('admin', () => poolUser.close());
  audit.expectClean(['serve', 'message', 'state', 'drain', 'end', 'abort listener']);
  audit.expectClean(['deriveState', 'cookie', 'disconnect', 'failover', 'close']);
  expect([audit.ownersAt('status'), audit.ownersAt('event of the pool user')]).toEqual([1, 1]);
});
