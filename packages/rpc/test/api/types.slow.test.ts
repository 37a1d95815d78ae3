// What the compiler accepts and rejects of `rserpool/rpc`.
import { expect, test } from 'vitest';
import { compile } from '../compiler.ts';

const program = `
import { EventEmitter, on } from 'node:events';
import { z } from 'zod';
import { CallError, connect, liveStream, serve, type Call, type Pool, type ConnectOptions, type ServeOptions, type ServerHook } from 'rserpool/rpc';
import * as page from 'rserpool/rpc/browser';
import { CallError as RouteError, handler, type HandlerOptions } from 'rserpool/rpc/handler';
import { testPool, type TestPoolOptions } from 'rserpool/rpc/testing';

declare module 'rserpool/rpc' {
  interface Call { user: string }
}
const login: ServerHook = (call, next) => ((call.user = 'ada'), next());

export class Cart {
  skus: string[] = [];
  add(sku: string, call: Call<{ db: number }>) { return this.skus.push(sku, call.user); }
  async *lines() { yield* this.skus; }
  async later() { return this.lines(); }
  helper() {}
  pay(cents: number, call: Call) {
    // @ts-expect-error only a step is a parent
    void bank.charge(cents, { parent: call });
    return call.step('charge', (step) => bank.charge(cents, { parent: step }));
  }
}
export const bank = connect<{ charge(cents: number): string }>('bank');
export const server = await serve('carts', Cart, {
  methods: ['add', 'lines', 'later', 'pay'], context: { db: 1 }, around: login, exitAfterDrain: true,
  inputs: { add: z.number().transform(String) },
});
export const route = handler(Cart, { pool: 'carts', methods: ['add'], context: { db: 1 }, owner: (call) => call.user });
export const tested = await testPool(Cart, { methods: ['add'], context: { db: 1 }, interruptSteps: true });
export const cart = connect<typeof server>('carts').session({ from: undefined });
(await cart.add(1)) satisfies number;
(await cart.pay(1)) satisfies string;
(await cart.save({ fresh: true })) satisfies string;
(await tested.session().add('tea')) satisfies number;
for await (const line of cart.lines()) line satisfies string;
for await (const line of await cart.later()) line satisfies string;
// @ts-expect-error not listed
cart.helper();
export const error = new CallError('declined', 'Declined.', { data: 1 });
declare const thrown: unknown;
if (thrown instanceof CallError) thrown.code satisfies string;

export class Feed {
  bus = new EventEmitter();
  async *onPost(_: undefined, call: Call<{ db: number }>) {
    liveStream(call);
    for await (const [post] of on(this.bus, 'post')) yield String(post);
  }
}
export const feeds = await serve('feeds', new Feed(), { methods: ['onPost'], context: { db: 1 } });
// @ts-expect-error the fields of a class are its state
serve('feeds', Feed, { methods: ['onPost'], context: { db: 1 } });

export class Order {
  place(input: { sku: string; count: number }) { return input.count; }
}
const place = z.object({ sku: z.string(), count: z.number().default(1) });
export const orders = await testPool(Order, { methods: ['place'], inputs: { place }, schemaTypes: true });
export const desk = await testPool(new Order(), { methods: ['place'], inputs: { place }, schemaTypes: true });
(await orders.session().place({ sku: 'tea' })) satisfies number;
(await desk.place({ sku: 'tea' })) satisfies number;
orders satisfies Pool<typeof Order>;
const plain = (await testPool(Order, { methods: ['place'], inputs: { place } })).session();
export const fake: Pick<typeof plain, 'place'> = { place: async (input) => input.count + 1 };
// @ts-expect-error without the option, it has the handler's type
plain.place({ sku: 'tea' });
// @ts-expect-error the schema needs it too
orders.session().place({ count: 1 });

const greeter = { hello: (name: string) => name };
// @ts-expect-error no options
serve('p', greeter);
// @ts-expect-error no methods
serve('p', greeter, {});
// @ts-expect-error an unknown option
serve('p', greeter, { methods: ['hello'], middleware: login });
// @ts-expect-error an unknown option
connect('p', { middleware: login });
// @ts-expect-error an unknown option
handler(greeter, { pool: 'p', methods: ['hello'], middleware: login });
// @ts-expect-error an unknown option
testPool(greeter, { methods: ['hello'], middleware: login });
// @ts-expect-error the second parameter would get the Call
serve('p', { remove: (name: string, force = false) => force }, { methods: ['remove'] });
// @ts-expect-error no plain data
serve('p', { link: () => new URL('http://localhost') }, { methods: ['link'] });
// @ts-expect-error no subclasses
class Declined extends CallError {}
// @ts-expect-error no subclasses
class Rejected extends RouteError {}
// @ts-expect-error no subclasses
class Shown extends page.CallError {}

export const carts = page.connect<typeof route>('/api/carts');
declare const storage: page.SessionStore;
(await carts.session({ storage, name: 'cart' }).add('tea')) satisfies number;
if (thrown instanceof page.CallError) thrown.unfinished satisfies boolean | undefined;
carts.session({ from: 'token' });
// @ts-expect-error a token would replace the stored session
carts.session({ from: 'token', storage });
`;

test.each(['typescript', 'typescript-native'] as const)(
  '%s checks a program that adds to Call, and can write its declarations',
  (compiler) => {
    const compilerOptions = { declaration: true, noEmit: false, outDir: 'out' };
    expect(compile({ program }, { compiler, compilerOptions })).toEqual([0, '']);
  },
);
