// The type Call: mocks of it, its members in handlers, and what applications add to it.
import { expect, test } from 'vitest';
import { compile } from '../compiler.ts';

/** A unit test's Call needs only six members. */
const handMade = `
import type { Call, Pool, ServerHook } from 'rserpool/rpc';

class Order {
  pay({ cents }: { cents: number }, { key }: Call): string {
    return key + String(cents);
  }
}
const call: Call = { pool: 'p', method: 'pay', signal: AbortSignal.abort(), key: 'k', attempt: 1, meta: {} };
new Order().pay({ cents: 1 }, call);
const hook: ServerHook = (_, next) => next();
hook({ ...call, attempt: 2 }, async () => 1);
const closable = { close: async () => {}, [Symbol.asyncDispose]: async () => {} };
export const fake: Pool<typeof Order> = {
  ...closable,
  session: () => ({ ...closable, save: async () => 'token', pay: async ({ cents }) => cents.toFixed() }),
};
// @ts-expect-error a fake is still checked
export const wrong: Pool<typeof Order> = { ...closable, session: () => closable };
`;

const realMembers = `
import { connect, serve, type Call, type Pool, type Savable, type Sessions } from 'rserpool/rpc';

class Order {
  async *list(_: undefined, { context, received, deadline, identity }: Call<{ rows: string[] }>) {
    if (Date.now() < deadline) yield* context.rows.slice(received + 1);
    yield* identity?.split(',').map((name) => name.trim()) ?? [];
  }
  left(_: undefined, call: Call): number {
    const copy: Call = { ...call };
    return call.deadline - copy.received;
  }
}
await serve('p', Order, { methods: ['list', 'left'], context: { rows: [] } });
type Rows = Call<{ rows: string[] }>;
export const picked = ({ context }: Pick<Rows, 'context' | 'key'>) => context.rows;
export const parts = (call: Rows): { context: { rows: string[] } } => call;
export const wider = (call: Rows): Call => call;
// @ts-expect-error a Call without a context is no Call with one
export const narrower = (call: Call): Rows => call;
const contextOf = <C,>(call: Call<C>): C => call.context;
export const inferred = (call: Rows): string[] => contextOf(call).rows;
export const handedOn = <C,>(call: Call<C>): Call => call;
export const built = <C,>(call: Call, context: C): Call<C> => ({ ...call, context });
export const extended = (call: Call): Rows => ({ ...call, context: { rows: [] } });
export interface WithUser<C> extends Call<C> {
  user: string;
}
// @ts-expect-error the context is still checked
await serve('p', Order, { methods: ['list', 'left'], context: { rows: 1 } });
const orders = connect<typeof Order>('p');
const from: string = await orders.session().save();
export const savable: Savable = orders.session({ from });
export const plain: { save(): Promise<string> } = orders.session(undefined);
export const named = (session: ReturnType<Pool<typeof Order>['session']>): Promise<string> => session.save();
export const options: Parameters<Sessions<Order>['session']> = [{ from }];
export const mapped = [{ from }].map(orders.session).map((session) => session.save());
export const generic = <S,>(pool: Sessions<S>) => pool.session().close();
export const fake: Pool<typeof Order> = { ...orders, session: (resume) => orders.session({ from: resume?.from }) };
class Draft {
  save(text: string): number {
    return text.length;
  }
}
export const own: Promise<number> = connect<typeof Draft>('p').session().save('a');
export const port: { session(): { save(): Promise<string> } } = orders;
// @ts-expect-error pools are still told apart
export const other: Pool<typeof Draft> = orders;
`;

const ownMembers = `
import { serve, type Call } from 'rserpool/rpc';

declare module 'rserpool/rpc' {
  interface Call {
    identity: { name: string };
    context: { tenant: string };
    deadline?: Date;
    received: Date;
    step: number;
    stream?: boolean;
    user: string;
  }
}
class Order {
  who(_: undefined, { identity, context, received, deadline, user }: Call): string {
    return [identity.name, context.tenant, received.getTime(), deadline?.getTime(), user].join();
  }
}
await serve('p', Order, {
  methods: ['who'],
  around(call, next) {
    call.identity = { name: 'Ann' };
    call.step = call.stream === true ? 0 : call.step + 1;
    call.context = { tenant: 'a' };
    return next();
  },
});
`;

test('a test can make a Call or a Pool by hand, and the Call may lack members that handlers use without a check', () => {
  expect(compile({ handMade, realMembers })).toEqual([0, '']);
});

test('a program may declare members of Call that hide those of the library', () => {
  expect(compile({ ownMembers })).toEqual([0, '']);
});

test('a step is a parent, whatever a program has added to Call', () => {
  const added = `
    import type { Call, CallOptions } from 'rserpool/rpc';
    declare module 'rserpool/rpc' { interface Call { user: { name: string }; identity: number; trace?: string } }
    export const options = (call: Call) => call.step('a', (step): CallOptions => ({ parent: step }));
    // @ts-expect-error only the call has it
    export const user = (call: Call) => call.step('a', (step) => step.user.name);`;
  expect(compile({ added })).toEqual([0, '']);
});
