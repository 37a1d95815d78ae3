// Corrects 0.7.0: a resolver that asks four times for each lookup, as glibc does for 40 servers, only ever got 10 of them first.
import { dnsClient, startDns, startPool } from './shared/large-pool.mjs';

await startPool(40);
await startDns();
const ask = dnsClient();
const firsts = new Set();
for (let query = 1; query <= 4 * 400; query++) {
  const [first] = await ask('A');
  if (query % 4 === 0) firsts.add(first);
}
console.log(`${firsts.size} of 40 servers came first`);
process.exit();
