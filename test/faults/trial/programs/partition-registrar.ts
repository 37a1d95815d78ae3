// A registrar of the partition test. It reports its own list, so that asking for it takes neither the network nor another process.
import { createInterface } from 'node:readline';
import { Registrar } from 'rserpool';
import type { Listing } from '../partitions/operations.ts';

const [address = '', peer = ''] = process.argv.slice(2);
const registrar = await Registrar.start({ asap: address, enrp: address, peers: [peer] });
console.log(JSON.stringify({ event: 'ready' }));
for await (const event of createInterface({ input: process.stdin })) {
  const addresses: Listing['addresses'] = registrar.state.pools.map(({ elements }) =>
    elements.flatMap(({ userTransport }) => ('addresses' in userTransport ? userTransport.addresses : [])),
  );
  console.log(JSON.stringify({ event, addresses }));
}
