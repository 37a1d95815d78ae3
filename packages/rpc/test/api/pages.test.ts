// `rserpool/rpc/browser` with `rserpool/rpc/handler`, without sockets.
import { expect, onTestFinished, test, vi } from 'vitest';
import { CallError, connect, unfinished } from '../../src/browser.ts';
import type { PageOptions, Pool, SessionStore } from '../../src/browser.ts';
import { handler } from '../../src/handler.ts';
import type { Call, HandlerOptions } from '../../src/handler.ts';
import { silent } from '../../src/index.ts';
import { all, key } from '../calls-world.ts';
import { notPlain } from './not-plain.ts';

const url = 'http://localhost/api';

/** A page whose requests go to each of the instances in turn. */
function pageOf<H extends object>(
  handlers: H,
  options: Omit<HandlerOptions<object, unknown>, 'pool'>,
  { instances = 1, ...page }: PageOptions & { instances?: number } = {},
): Pool<H> {
  const routes = Array.from({ length: instances }, () =>
    handler<object>(handlers, { pool: 'app', key, log: silent, ...options }),
  );
  let requests = 0;
  const fetch: PageOptions['fetch'] = (target, init) =>
    routes[requests++ % instances]?.(new Request(target, init)) ?? Promise.reject(new Error('no route'));
  const client = connect<H>(url, { fetch, timeoutMs: 60_000, silenceTimeoutMs: 60_000, ...page });
  onTestFinished(() => client.close());
  return client;
}

function newStorage(): SessionStore {
  const entries = new Map<string, string>();
  return {
    getItem: (name) => entries.get(name) ?? null,
    setItem: (name, text) => void entries.set(name, text),
  };
}

async function messageOf(work: () => unknown, code = 'invalid-argument'): Promise<string> {
  const error = await Promise.resolve()
    .then(work)
    .catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(CallError);
  expect(error).toMatchObject({ code });
  return (error as Error).message;
}

function shopOf(charges: string[], isDown: () => boolean = () => false) {
  return class {
    echo(input: unknown): unknown {
      return input;
    }
    async pay(_: undefined, call: Call): Promise<string> {
      await call.step('charge', (step) => void charges.push(step.key));
      await call.step('ship', () => (isDown() ? Promise.reject(new Error('status 503')) : undefined));
      return 'paid';
    }
  };
}

test.each(notPlain)('%s is no input', async (_, make, reason) => {
  const shop = pageOf(shopOf([]), { methods: ['echo'] }).session();
  expect(await messageOf(() => shop.echo(make()))).toContain(reason);
});

test('a page rejects the arguments that it would ignore or misuse', async () => {
  const sessionStorage = newStorage();
  vi.stubGlobal('sessionStorage', sessionStorage);
  onTestFinished(() => void vi.unstubAllGlobals());
  const page = pageOf(shopOf([]), { methods: ['echo'] });
  const shop = page.session();
  const mistakes: [() => unknown, string][] = [
    [() => connect(url, { header: {} } as never), "did you mean 'headers'?"],
    [() => connect(url, { credentials: 'include' } as never), "has no option 'credentials'"],
    [() => connect(url, { timeoutMs: '5' as never }), 'must be of type number'],
    [() => connect(url, { timeoutMs: NaN }), 'from 0 on'],
    [() => connect(url, new Headers() as never), 'plain object'],
    [() => connect(`${url}?tenant=a`), 'no query'],
    [() => connect(url, { headers: Promise.resolve({}) as never }), 'Pass a function'],
    [() => connect(undefined as never), 'expected a URL'],
    [() => page.session('token' as never), 'plain object'],
    [() => page.session({ from: 'token', storage: newStorage() } as never), 'Pass only one'],
    [() => page.session({ from: null, storage: newStorage() } as never), 'Pass only one'],
    [() => page.session({ storage: sessionStorage }), 'Use localStorage'],
    [() => page.session({ storage: new Map() as never }), "'getItem'"],
    [() => page.session({ name: 'cart' }), "'storage: localStorage'"],
    [() => shop.echo(1, AbortSignal.abort() as never), '{ signal }'],
    [() => shop.echo(1, { signal: {} as never }), 'AbortSignal'],
    [() => shop.echo(1, { meta: {} } as never), "no option 'meta'"],
    [() => shop.save({ frsh: true } as never), "did you mean 'fresh'?"],
    [() => shop.echo(1, { key: '' }), 'not empty'],
    [() => shop.echo(1, { key: new Date() as never }), 'of type string'],
    [() => shop.save(undefined as never, ...([{ retries: 1 }] as unknown as [])), "no option 'retries'"],
  ];
  for (const [mistake, text] of mistakes) expect(await messageOf(mistake)).toContain(text);
});

test('a stored call resumes with its keys, and one that came in a token is not taken for finished', async () => {
  const charges: string[] = [];
  let isDown = true;
  const page = pageOf(
    shopOf(charges, () => isDown),
    { methods: ['pay'] },
  );
  const storage = newStorage();
  const shop = page.session({ storage });
  await messageOf(() => shop.pay(), 'unfinished');
  const from = await shop.save();
  expect(await messageOf(() => unfinished(page.session({ from })), 'unfinished')).toContain('same input');
  isDown = false;
  const open = await unfinished(page.session({ storage }));
  expect(await messageOf(() => open?.resume({ key: 'new' } as never))).toContain("remove the option 'key'");
  expect(await open?.resume()).toBe('paid');
  expect(charges).toHaveLength(1);
});

test("a page's stateless call with steps needs a key, and that needs an owner", async () => {
  const charges: string[] = [];
  const shop = new (shopOf(charges))();
  await messageOf(() => pageOf(shop, { methods: ['pay'] }).pay(), 'failed');
  expect(await messageOf(() => pageOf(shop, { methods: ['pay'] }).pay(undefined, { key: 'a' }))).toContain(
    "'owner'",
  );
  expect(charges).toEqual([]);
  const owner = (call: Call) => /sid=(\w+)/.exec(call.meta['http.cookie'] ?? '')?.[1];
  for (const cookie of ['sid=ada; visit=1', 'sid=ada; visit=2', 'sid=bob; visit=2'])
    await pageOf(shop, { methods: ['pay'], owner }, { headers: { cookie } }).pay(undefined, { key: 'a' });
  expect(charges.map((each) => each === charges[0])).toEqual([true, true, false]);
});

test.each([
  [undefined, false],
  [100_000, true],
])(
  'with maxResendBytes %s, a healthy call behind two instances runs its catch: %s',
  async (maxResendBytes, runsCatch) => {
    const onError = vi.fn();
    class Orders {
      async place(_: undefined, call: Call): Promise<string> {
        try {
          for (const name of ['order', 'line', 'mail']) await call.step(name, () => undefined);
          return 'placed';
        } catch (error) {
          onError();
          throw error;
        }
      }
    }
    const page = pageOf(Orders, { methods: ['place'] }, { instances: 2, maxResendBytes });
    expect(await page.session().place()).toBe('placed');
    expect(onError.mock.calls.length > 0).toBe(runsCatch);
  },
);

test('a loop over a result fails, instead of getting the whole result as one item', async () => {
  const page = pageOf({ list: () => [1, 2] }, { methods: ['list'] });
  const items = page.list() as unknown as AsyncIterable<unknown>;
  expect(await messageOf(() => all(items), 'not-data')).toContain('Await it');
});
