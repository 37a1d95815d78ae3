// `rserpool/rpc/testing`: an interrupted step runs again with the same key, and a session survives its servers.
import { silent } from 'rserpool';
import { testPool } from 'rserpool/rpc/testing';

const keys = [];
class Account {
  cents = 0;

  async deposit(cents, call) {
    await call.step('book', ({ key }) => keys.push(key));
    return (this.cents += cents);
  }
}

for (const interruptSteps of [false, true]) {
  keys.length = 0;
  const client = { timeoutMs: 100_000, silenceTimeoutMs: 100_000 };
  const accounts = await testPool(Account, {
    methods: ['deposit'],
    interruptSteps,
    client,
    log: silent,
    timeoutMs: 100_000,
  });
  const account = accounts.session();
  console.log(accounts.testAddress.pool, await account.deposit(5));
  if (interruptSteps) console.log('repeated', keys.length > 1);
  await accounts.crashServers();
  console.log(await account.deposit(7), 'with', new Set(keys).size, 'keys');
  await accounts.close();
}
