import type { Call } from 'rserpool/handler';
import { describe, expect, test, vi } from 'vitest';
import type { World } from '../web-app.ts';
import { appOf } from './deprecated-world.ts';

const service = {
  async run({ steps }: { steps: number }, call: Call<World>) {
    for (let at = 0; at < steps; at++) await call.step(`step ${at}`, (own) => call.context.act(own.key, at));
    return call.attempt;
  },
};
const siteOf = (instances: number, more = {}) =>
  appOf<typeof service>(instances, { methods: ['run'], unwind: true, ...more }, service);

describe('behind a load balancer', () => {
  test.each([
    [1, {}],
    [4, { callerHeaders: ['cookie:sid'] }],
    [4, { owner: () => 'ada' }],
  ])('a call with a key and a changing cookie takes %d runs with %o', async (runs, options) => {
    let requests = 0;
    const pool = siteOf(4, options).open({ headers: () => ({ cookie: `sid=1; seen=${++requests}` }) });
    expect(await pool.run({ steps: 3 }, { key: 'order-1' })).toBe(runs);
  });

  test('a call with a key survives the first cookie of its visitor', async () => {
    const { open, world } = siteOf(2);
    await open({ headers: () => (world.acts > 0 ? { cookie: 'seen=1' } : {}) }).run(
      { steps: 3 },
      { key: 'order-1' },
    );
    expect(world.effects).toEqual([0, 1, 2]);
  });

  test.each([
    [1, false],
    [4, true],
  ])('a hook runs %d times with unwind: %s', async (runs, unwind) => {
    const around = vi.fn((_: Call, next: () => Promise<unknown>) => next());
    await siteOf(4, { around, unwind }).open().run({ steps: 3 });
    expect(around).toHaveBeenCalledTimes(runs);
  });

  test('without unwind, a handler that holds a resource across steps releases it, as in 0.4.0', async () => {
    const events: string[] = [];
    const till = {
      async pay(_: undefined, call: Call) {
        events.push('acquire');
        try {
          for (const name of ['charge', 'ship']) await call.step(name, () => 1);
        } finally {
          events.push('release');
        }
      },
    };
    await appOf<typeof till>(2, { methods: ['pay'] }, till)
      .open()
      .pay();
    expect(events).toEqual(['acquire', 'release']);
  });
});
