// Corrects 0.7.0: the lookups of other clients changed which servers HAProxy's truncated SRV answers had.
import { dnsClient, startDns, startPool } from './shared/large-pool.mjs';

await startPool(130);
await startDns();
const [haproxy, other] = [dnsClient(), dnsClient()];
const targets = async () => (await haproxy('SRV')).map(({ target }) => target);
const before = await targets();
for (let lookup = 1; lookup <= 5; lookup++) await other('A');
const after = await targets();
console.log(`servers replaced: ${before.filter((target) => !after.includes(target)).length}`);
process.exit();
