import assert from 'node:assert/strict';
import { connect } from 'rserpool/rpc/browser';

const patient = { timeoutMs: 3_600_000, silenceTimeoutMs: 3_600_000 };

/** Twenty users call app/api/accounts at the same time, and each must see only its own login. */
export async function checkLogins(site) {
  const users = Array.from({ length: 20 }, (_, index) => `user${index}`);
  await Promise.all(users.map((user) => visit(site, user)));
}

async function visit(site, user) {
  const accounts = connect(`${site}/api/accounts`, { ...patient, headers: { cookie: `login=${user}` } });
  for (let round = 0; round < 5; round++) {
    const account = accounts.session();
    assert.deepEqual(await account.whoAmI(), { hook: user, handler: user });
    assert.deepEqual(await account.pay(), { step: user, afterStep: user });
  }
  await accounts.close();
}
