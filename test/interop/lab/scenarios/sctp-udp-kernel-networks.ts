// Our SCTP in UDP at all addresses, with the kernel's on two networks: the second path is found, and works without the first link
// timeout: 300
import { afterEach, before, it } from 'node:test';
import { PeerProcess, killPeers } from '../support/peer-process.ts';
import { exchange, open, shutDown } from '../support/steps.ts';
import { createTwoHosts, heal, impair, kernelPlace, ourPlace } from '../support/two-hosts.ts';

const families = [
  { family: 'IPv4', ourFirst: ourPlace.addresses[0], theirs: kernelPlace.addresses },
  { family: 'IPv6', ourFirst: ourPlace.ipv6, theirs: [kernelPlace.ipv6, 'fd00:2::2'] },
] as const;

before(() => createTwoHosts());
afterEach(killPeers);

for (const { family, ourFirst, theirs } of families) {
  for (const opener of ['we open', 'the kernel opens']) {
    it(`${family}, ${opener} with one address of the other`, async () => {
      const [ours, kernel] = await Promise.all([
        PeerProcess.ours({ addresses: ['::'] }),
        PeerProcess.kernel({ addresses: theirs }),
      ]);
      await (opener === 'we open' ? open(ours, kernel, [theirs[0]]) : open(kernel, ours, [ourFirst]));
      await ours.next('path', ({ address, state }) => address === theirs[1] && state === 'active');
      await kernel.next('path', ({ state }) => state === 'confirmed');
      impair('link1', 'loss 100%');
      try {
        await exchange(ours, kernel, { count: 20, sizeBytes: 500, streams: 2, payloadProtocolId: 46 });
      } finally {
        heal('link1');
      }
      await shutDown(ours, kernel);
    });
  }
}
