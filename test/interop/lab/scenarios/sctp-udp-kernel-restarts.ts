// Our SCTP in UDP with the kernel's: restarts of either side (RFC 9260 section 5.2.4), simultaneous opening, and duplicated packets
// timeout: 240
import { deepEqual, equal } from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Capture } from '../support/capture.ts';
import type { Sending } from '../support/numbered-messages.ts';
import { PeerProcess, killPeers } from '../support/peer-process.ts';
import { carry, exchange, expectNoErrors, open, shutDown } from '../support/steps.ts';
import { heal, impair, kernelPlace, createTwoHosts, links, ourPlace } from '../support/two-hosts.ts';

const sending: Sending = { count: 20, sizeBytes: 3_000, streams: 4, payloadProtocolId: 46 };
const oneMessage: Sending = { ...sending, count: 1, streams: 1 };
/** Both sides wait until the other is back, without heartbeats, and we hardly retransmit. */
const patient = {
  rtoInitialMs: 500,
  rtoMinMs: 200,
  rtoMaxMs: 1_000,
  heartbeatIntervalMs: 0,
  pathMaxRetransmissions: 1_000,
  associationMaxRetransmissions: 1_000,
};
const startOurs = (): Promise<PeerProcess> =>
  PeerProcess.ours({ parameters: { ...patient, rtoMinMs: 60_000, rtoMaxMs: 60_000 } });
const startKernel = (): Promise<PeerProcess> => PeerProcess.kernel({ parameters: patient });
let capture: Capture;
let ours: PeerProcess;
let kernel: PeerProcess;

before(async () => {
  createTwoHosts();
  capture = await Capture.start(links);
  [ours, kernel] = await Promise.all([startOurs(), startKernel()]);
});
after(killPeers);

/** Simulates a power failure, in which the kernel notifies nobody. */
async function crashKernelPeer(meanwhile: () => Promise<unknown> = () => Promise.resolve()): Promise<void> {
  await carry(kernel, ours, oneMessage); // also carries the acknowledgement of our last message, which could otherwise wait for 200 ms
  for (const link of links) impair(link, 'loss 100%');
  await kernel.kill();
  await sleep(500); // our delayed SACK has to be lost too, or the kernel answers it with an ABORT
  await meanwhile();
  for (const link of links) heal(link);
  kernel = await startKernel();
}

it('when the kernel peer is killed, its kernel aborts the association, and a new process at the same port can open another', async () => {
  await open(ours, kernel);
  await kernel.kill();
  equal((await ours.next('end')).reason, 'aborted');
  kernel = await startKernel();
  await open(kernel, ours);
  await exchange(ours, kernel, sending);
});

it('when the kernel peer crashes and opens a new association from the same port, ours ends as restarted, and the new one works (case A)', async () => {
  await crashKernelPeer(async () => {
    ours.tell({ do: 'send', sending: oneMessage });
    await ours.next('sent');
  });
  await open(kernel, ours);
  const { reason, undelivered } = await ours.next('end');
  deepEqual([reason, undelivered], ['restarted', 1]);
  await exchange(ours, kernel, sending);
});

it('when the kernel peer crashes and listens again, it aborts the unknown association as soon as we send', async () => {
  await crashKernelPeer();
  ours.tell({ do: 'send', sending: oneMessage });
  const { reason, undelivered } = await ours.next('end');
  deepEqual([reason, undelivered], ['aborted', 1]);
});

it('when our process is killed and opens a new association from the same port, the kernel continues with it as restarted (case A)', async () => {
  await open(ours, kernel);
  await carry(ours, kernel, sending);
  await ours.kill();
  ours = await startOurs();
  ours.tell({ do: 'connect', addresses: [kernelPlace.addresses[0]], port: kernelPlace.port });
  await Promise.all([ours.next('up'), kernel.next('restarted')]);
  await exchange(ours, kernel, sending);
});

it('when our process is killed and listens again, it aborts the unknown association as soon as the kernel sends', async () => {
  await ours.kill();
  ours = await startOurs();
  kernel.tell({ do: 'send', sending: oneMessage });
  await kernel.next('end'); // the kernel reports an ABORT without a cause only like this; without one, it would wait much longer
});

it('when both open at once, their INITs cross (section 5.2.1), and there is only one association', async () => {
  for (const link of links) impair(link, 'delay 300ms');
  ours.tell({ do: 'connect', addresses: [kernelPlace.addresses[0]], port: kernelPlace.port });
  kernel.tell({ do: 'connect', addresses: [ourPlace.addresses[0]], port: ourPlace.port });
  await Promise.all([ours.next('up'), kernel.next('up')]);
  for (const link of links) heal(link);
  await exchange(ours, kernel, sending);
  for (const peer of [ours, kernel]) {
    peer.tell({ do: 'status' });
    equal((await peer.next('status')).associations, 1);
  }
  await shutDown(ours, kernel);
});

it('when every packet is duplicated, including COOKIE ECHO (case D), each message is delivered once', async () => {
  for (const link of links) impair(link, 'duplicate 100%');
  await open(ours, kernel);
  await exchange(ours, kernel, sending);
  await shutDown(ours, kernel);
  await open(kernel, ours);
  await exchange(ours, kernel, sending);
  await shutDown(kernel, ours);
});

it('tshark finds no error in our packets', () => expectNoErrors(capture, ourPlace.addresses));
