// Our SCTP in UDP with the kernel's, two addresses each: one path fails during an exchange, by packet loss and by its interface
// timeout: 180
import { deepEqual, equal } from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Capture } from '../support/capture.ts';
import type { Sending } from '../support/numbered-messages.ts';
import { PeerProcess, killPeers } from '../support/peer-process.ts';
import { carry, expectNoErrors, open, shutDown } from '../support/steps.ts';
import { heal, impair, kernelPlace, createTwoHosts, links, ourPlace, setLink } from '../support/two-hosts.ts';

/** Takes long enough for both sides to give up the path. */
const sending: Sending = { count: 150, sizeBytes: 500, streams: 5, payloadProtocolId: 46, paceMs: 20 };
let capture: Capture;
let ours: PeerProcess;
let kernel: PeerProcess;

before(async () => {
  createTwoHosts();
  capture = await Capture.start(links);
  [ours, kernel] = await Promise.all([PeerProcess.ours(), PeerProcess.kernel()]);
  await open(ours, kernel);
  await ours.next('path', ({ address }) => address === kernelPlace.addresses[1]);
  await kernel.next('path', ({ state }) => state === 'confirmed');
});
after(killPeers);

/** Sends messages in both directions while `cut` disables the first link. All must arrive over the second. */
async function exchangeWhile(cut: () => void): Promise<void> {
  const exchange = Promise.all([carry(ours, kernel, sending), carry(kernel, ours, sending)]);
  const isCut = new Promise<void>((resolve) =>
    setTimeout(() => {
      cut();
      resolve();
    }, 500),
  );
  const [toKernel, toUs] = await exchange;
  await isCut;
  console.log(
    `the longest gap: ${toKernel.longestGapMs} ms towards the kernel, ${toUs.longestGapMs} ms towards us`,
  );
}

async function firstPathIsInactive(): Promise<void> {
  await ours.next(
    'path',
    ({ address, state }) => address === kernelPlace.addresses[0] && state === 'inactive',
  );
  await kernel.next(
    'path',
    ({ address, state }) => address === ourPlace.addresses[0] && state === 'unreachable',
  );
}

async function firstPathIsBack(): Promise<void> {
  await ours.next('path', ({ address, state }) => address === kernelPlace.addresses[0] && state === 'active');
  await kernel.next(
    'path',
    ({ address, state }) => address === ourPlace.addresses[0] && state === 'available',
  );
  ours.tell({ do: 'status' });
  const { paths, primary } = await ours.next('status');
  deepEqual(paths, { [kernelPlace.addresses[0]]: 'active', [kernelPlace.addresses[1]]: 'active' });
  equal(primary, kernelPlace.addresses[0]);
}

it('with 100 % loss on the first path, both sides switch to the second', async () => {
  await exchangeWhile(() => impair('link1', 'loss 100%'));
  await firstPathIsInactive();
});

it('when it works again, both sides notice and switch back', async () => {
  heal('link1');
  await firstPathIsBack();
  impair('link2', 'loss 100%');
  await Promise.all([carry(ours, kernel, sending), carry(kernel, ours, sending)]);
  heal('link2');
});

it('when the interface of the first path goes down on our side, both sides switch to the second', async () => {
  await exchangeWhile(() => setLink('link1', 'down'));
  await firstPathIsInactive();
});

it('when it is up again, the path works again', async () => {
  setLink('link1', 'up');
  await firstPathIsBack();
  await shutDown(kernel, ours);
});

it('tshark finds no error in our packets', () => expectNoErrors(capture, ourPlace.addresses));
