// node wire-additions.mjs          prints a sample of each addition that 0.6.0 made to the protocols
// node wire-additions.mjs FILE     prints how this build reads those under `stored` in the file, and what it writes for the same samples
// The records depend on the samples, so they never change. The imports of inner modules may follow a refactoring.
import * as wire from '@rserpool/wire';
import { partnerMessages } from './node_modules/@rserpool/sara/dist/recovery/partner-messages.js';
import {
  decodeAddressOffer,
  writeAddressOffer,
} from './node_modules/@rserpool/sctp/dist/chunks/address-offer.js';
import { PacketReader } from './node_modules/@rserpool/sctp/dist/packet/packet-reader.js';
import { PacketWriter } from './node_modules/@rserpool/sctp/dist/packet/packet-writer.js';
import {
  asap,
  bytesOf,
  callRequest,
  element,
  elementId,
  hexOf,
  notice,
  poolHandle,
  parseStatus,
  printSamples,
  standbyDispatcher,
} from './wire-samples.mjs';

const enrp = (message) => ({
  written: hexOf(wire.encodeEnrp(message, 'rfc')),
  read: (hex) => wire.decodeEnrp(bytesOf(hex)),
});

function addressOffer(chunk) {
  const writer = new PacketWriter({ sourcePort: 5_000, destinationPort: 3_863, verificationTag: 7 }, 1_200);
  writeAddressOffer(writer, chunk);
  function read(hex) {
    const reader = PacketReader.open(bytesOf(hex));
    reader.next();
    return decodeAddressOffer(reader);
  }
  return { written: hexOf(writer.finish()), read };
}

/** What a dispatcher tells its partner before and after it has lost its address, and what a standby makes of that. */
function yieldingDispatcher(obstacle) {
  const sender = standbyDispatcher();
  sender.partnership.onConnected();
  sender.partnership.onObstacle(obstacle);
  function read(texts) {
    const message = partnerMessages.parse(JSON.parse(texts.at(-1)));
    const { partnership } = standbyDispatcher();
    partnership.onMessage({ ...message, id: 2 });
    return { message, role: partnership.role, partner: partnership.partner };
  }
  return { written: sender.sent, read };
}

function dispatcherStatus(obstacle) {
  const refused = { 'no-server': 0, 'servers-full': 0, overload: 0, 'no-port': 0 };
  const status = {
    role: 'starting',
    obstacle,
    pool: 'SipServers',
    load: 0,
    servers: [],
    streams: 0,
    refused,
  };
  return { written: parseStatus(status), read: parseStatus };
}

const readCounts = new Map([
  [0, 3],
  [255, 2 ** 40],
]);

const samples = {
  'cause 0x8050': notice({ type: 'hello', poolHandle, elementId: 0, wantsReceipts: true }),
  'cause 0x8050 without receipts': notice({ type: 'hello', poolHandle, elementId, wantsReceipts: false }),
  'cause 0x8051': notice({ type: 'welcome', poolHandle, elementId }),
  ...Object.fromEntries(
    ['open', 'closing', 'closed', 'failed'].map((status) => [
      `cause 0x8052, ${status}`,
      notice({ type: 'receipt', status, readCounts }),
    ]),
  ),
  'cause 0x8053': notice({ type: 'closing-ack' }),
  'resolution flag 0x20': asap({
    type: 'handle-resolution',
    poolHandle,
    subscribe: false,
    wantsWithdrawn: true,
  }),
  ...Object.fromEntries(
    [[], [2, elementId]].map((withdrawn) => [
      `parameter 0x8049 with ${withdrawn.length} servers`,
      asap({
        type: 'handle-resolution-response',
        poolHandle,
        subscribed: false,
        elements: [],
        withdrawn,
        causes: [{ code: wire.CauseCode.unknownPoolHandle, data: new Uint8Array() }],
      }),
    ]),
  ),
  'update flag 0x40': enrp({
    type: 'handle-update',
    senderId: 1,
    receiverId: 0,
    action: 'delete',
    takeoverSuggested: false,
    isLost: true,
    poolHandle,
    element,
  }),
  'chunk 0xbe': addressOffer({ isAnswer: false, sequence: 9, addresses: ['192.0.2.1', '2001:db8::1'] }),
  'chunk 0xbe, answer': addressOffer({ isAnswer: true, sequence: 9, addresses: [] }),
  needsState: callRequest({
    type: 'hello',
    session: 'a'.repeat(22),
    hasState: false,
    state: 0,
    workingMs: 1_000,
    needsState: true,
  }),
  'starting with epoch 0': yieldingDispatcher('eth0 is gone'),
  'status with an obstacle': dispatcherStatus('eth0 is gone'),
};

await printSamples(samples);
