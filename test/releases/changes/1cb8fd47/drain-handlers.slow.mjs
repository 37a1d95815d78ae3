// An operator drains a server at which a handler has outlived its client.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, serve, silent } from 'rserpool';
import { command, patient, run, startRegistrar, until } from './shared/operations.mjs';

await startRegistrar();
let hasBegun = false;
const service = {
  work() {
    hasBegun = true;
    return sleep(60_000);
  },
};
await serve('shop', service, { ...patient, allowDrain: true });
const shop = connect('shop', { log: silent });
const leaving = new AbortController();
shop.work(undefined, { signal: leaving.signal }).catch(() => undefined);
await until(() => hasBegun);
leaving.abort();
await shop.close();
console.log('exit code', (await run(...command, 'drain', '--pool=shop', '--force', '--timeout=3s')).code);
process.exit();
