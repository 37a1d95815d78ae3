// Options of steps, error classes, placeholders, and a replay that releases its resources.
import { CallError, silent } from 'rserpool';
import { testPool } from 'rserpool/testing';

class Declined extends CallError {
  constructor(reason) {
    super('declined', 'the card was declined');
    this.reason = reason;
  }
}

let tries = 0;
let openConnections = 0;

class Shop {
  async retried(_, call) {
    const flaky = () => {
      if (++tries < 3) throw new Error('unreachable');
      return tries;
    };
    return call.step('charge', flaky, { retries: 2, retryDelayMs: 1 });
  }

  async declined(_, call) {
    try {
      await call.step('charge', () => Promise.reject(new Declined('expired')));
    } catch (error) {
      return [error instanceof Declined, error.reason];
    }
  }

  async unusedResult(_, call) {
    await call.step('mail', () => ({ cancel() {} }));
    return 'sent';
  }

  async holding(_, call) {
    openConnections++;
    try {
      return (await call.step('one', () => 1)) + (await call.step('two', () => 2));
    } finally {
      openConnections--;
    }
  }

  async buggy(address, call) {
    await call.step('charge', () => 1);
    return address.city;
  }
}

const methods = ['retried', 'declined', 'unusedResult', 'holding', 'buggy'];
const client = { timeoutMs: 60_000, silenceTimeoutMs: 60_000, strictHooks: true };
for (const interruptSteps of [false, true]) {
  const pool = await testPool(Shop, {
    strict: true,
    unwind: true,
    interruptSteps,
    methods,
    log: silent,
    client,
  });
  tries = 0;
  for (const method of methods) {
    const session = pool.session();
    console.log(method, await session[method]().catch(({ code, unfinished }) => ({ code, unfinished })));
  }
  await pool.close();
  console.log({ interruptSteps, openConnections });
}
