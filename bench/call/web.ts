// A page's request that changes a cart, on `node:http` without a framework. Twenty items are about what a cookie can hold.
import { equal } from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { browserEntry, handlerEntry } from './library.ts';
import { loadRival } from './rivals.ts';
import { key, products, redisServer } from './shapes.ts';
import type { Call, System } from './shapes.ts';

const { connect } = browserEntry;
const { handler, nodeListener } = handlerEntry;

class Cart {
  items: { cents: number }[] | undefined;

  raise({ cents }: { cents: number }): number {
    const [item = { cents: 0 }] = (this.items ??= products(20));
    return (item.cents += cents);
  }
}

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer({ keepAliveTimeout: 600_000 }, listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/cart`;
}

/** Checks that each visitor's cart is kept. */
function visiting(newVisitor: () => () => Promise<unknown>): Promise<Call> {
  const visitors: { raise: () => Promise<unknown>; cents: number }[] = [];
  return Promise.resolve(async (_, index) => {
    const visitor = (visitors[index] ??= { raise: newVisitor(), cents: 100 });
    equal(await visitor.raise(), ++visitor.cents);
  });
}

const withCookies = (url: string): Promise<Call> =>
  visiting(() => {
    const headers = { cookie: '', 'content-type': 'application/json' };
    return async () => {
      const response = await fetch(url, { method: 'POST', headers, body: '{"cents":1}' });
      headers.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? headers.cookie;
      return response.json();
    };
  });

async function raise(cart: unknown, request: IncomingMessage): Promise<string> {
  return JSON.stringify(Cart.prototype.raise.call(cart, (await json(request)) as { cents: number }));
}

function answer(response: ServerResponse, text: Promise<string>): void {
  void text.then((body) => response.setHeader('content-type', 'application/json').end(body));
}

type Route = (request: Request) => Promise<Response>;

const ours = (wrap: (route: Route) => Route): System => ({
  serve: () => listen(nodeListener(wrap(handler(Cart, { pool: 'carts', methods: ['raise'], key })))),
  connect(url) {
    return visiting(() => {
      const cart = connect<typeof Cart>(url).session();
      return () => cart.raise({ cents: 1 });
    });
  },
});

const ironSession: System = {
  isRival: true,
  async serve() {
    const { getIronSession } = (await loadRival('iron-session')) as {
      getIronSession: (...args: object[]) => Promise<{ save(): Promise<void> }>;
    };
    const change = async (request: IncomingMessage, response: ServerResponse): Promise<string> => {
      const cart = await getIronSession(request, response, { cookieName: 'cart', password: key });
      const text = await raise(cart, request);
      await cart.save();
      return text;
    };
    return listen((request, response) => answer(response, change(request, response)));
  },
  connect: withCookies,
};

/** Answers a request whose session is loaded. */
type CartListener = (cart: unknown, request: IncomingMessage, response: ServerResponse) => void;

const directly: CartListener = (cart, request, response) => answer(response, raise(cart, request));

const throughRequest: CartListener = (cart, request, response) => {
  const route: Route = async (wrapped) =>
    Response.json(Cart.prototype.raise.call(cart, (await wrapped.json()) as { cents: number }));
  nodeListener(route)(request, response);
};

const expressSession = (listener: CartListener): System => ({
  isRival: true,
  daemon: redisServer,
  async serve(address) {
    const redis = (await loadRival('redis')) as {
      createClient(options: object): { connect(): Promise<object> };
    };
    const { RedisStore } = (await loadRival('connect-redis')) as {
      RedisStore: new (options: object) => object;
    };
    const { default: session } = (await loadRival('express-session')) as {
      default: (options: object) => (...args: object[]) => void;
    };
    const store = new RedisStore({
      client: await redis.createClient({ url: `redis://${address}` }).connect(),
    });
    const load = session({ store, secret: key, resave: false, saveUninitialized: false });
    return listen((request, response) =>
      load(request, response, () => listener(Reflect.get(request, 'session'), request, response)),
    );
  },
  connect: withCookies,
});

export const web = {
  handler: ours((route) => route),
  // Pays for the `Request` and the `Response` that a framework such as Next.js makes for every route.
  'handler with Request': ours((route) => (request) => route(request)),
  'iron-session': ironSession,
  'express-session': expressSession(directly),
  'express-session with Request': expressSession(throughRequest),
};
