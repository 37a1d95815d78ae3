// An application's tests, for Jest and for Vitest with --globals.
const { testPool } = require('rserpool/rpc/testing');

const timers = globalThis.vi ?? jest;

class Order {
  apples = 0;
  add() {
    return ++this.apples;
  }
  pay(_input, call) {
    return call.step('charge', () => this.apples);
  }
  async *list() {
    yield* [1, 2, 3];
  }
  nap() {
    return new Promise((resolve) => setTimeout(resolve, 3_600_000, 'awake'));
  }
}

describe.each(['sctp-udp', 'tcp'])('over %s', (transport) => {
  const open = () =>
    testPool(Order, {
      transport,
      timeoutMs: 50_000,
      client: { timeoutMs: 50_000 },
      methods: ['add', 'pay', 'list', 'nap'],
    });

  test.each(['useFakeTimers', 'useRealTimers'])('a pool works after %s', async (choice) => {
    timers[choice]();
    const orders = await open();
    const order = orders.session();
    expect(await order.add()).toBe(1);
    await orders.crashServers();
    expect(await order.add()).toBe(2);
    expect(await order.pay()).toBe(2);
    const items = [];
    for await (const item of order.list()) items.push(item);
    expect(items).toEqual([1, 2, 3]);
    await orders.close();
  });

  test("only the handler's timers are faked", async () => {
    const orders = await open();
    timers.useFakeTimers();
    const nap = orders.session().nap();
    while (timers.getTimerCount() === 0) await orders.session().add();
    expect(timers.getTimerCount()).toBe(1);
    timers.runAllTimers();
    expect(await nap).toBe('awake');
    await expect(orders.session().nap(undefined, { timeoutMs: 100 })).rejects.toMatchObject({
      code: 'timeout',
    });
    timers.clearAllTimers();
    timers.useRealTimers();
    expect(await orders.session().add()).toBe(1);
    await orders.close();
  });
});
