// node wire-additions.mjs          prints a sample of each addition that 0.6.0 made to the protocols
// node wire-additions.mjs FILE     prints how this build reads those under `stored` in the file, and what it writes for the same samples
// The records depend on the samples, so they never change. The imports of inner modules may follow a refactoring.
import { readFileSync } from 'node:fs';
import * as wire from '@rserpool/wire';
import { callMessage, readRequest } from './node_modules/@rserpool/call-engine/dist/call-messages.js';
import { partnerMessages, textOf } from './node_modules/@rserpool/sara/dist/recovery/partner-messages.js';
import { Partnership } from './node_modules/@rserpool/sara/dist/recovery/partnership.js';
import { CallTable } from './node_modules/@rserpool/sara/dist/sessions/call-table.js';
import { statusSchema } from './node_modules/@rserpool/sara/dist/status.js';
import {
  decodeAddressOffer,
  writeAddressOffer,
} from './node_modules/@rserpool/sctp/dist/chunks/address-offer.js';
import { PacketReader } from './node_modules/@rserpool/sctp/dist/packet/packet-reader.js';
import { PacketWriter } from './node_modules/@rserpool/sctp/dist/packet/packet-writer.js';

const hexOf = (bytes) => Buffer.from(bytes).toString('hex');
const bytesOf = (hex) => Uint8Array.from(Buffer.from(hex, 'hex'));

const asap = (message) => ({
  written: hexOf(wire.encodeAsap(message, 'rfc')),
  read: (hex) => wire.decodeAsap(bytesOf(hex)),
});
const enrp = (message) => ({
  written: hexOf(wire.encodeEnrp(message, 'rfc')),
  read: (hex) => wire.decodeEnrp(bytesOf(hex)),
});

function notice(sample) {
  const { written, read } = asap({ type: 'error', causes: [wire.causeOfNotice(sample)] });
  return { written, read: (hex) => read(hex).message.causes.map(wire.noticeOfCause) };
}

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

function callRequest(head) {
  const message = callMessage(head);
  return {
    written: { ...message, data: Buffer.from(message.data).toString() },
    read: (stored) => readRequest({ ...stored, data: Buffer.from(stored.data) }).head,
  };
}

/** A dispatcher in virtual time, which is the standby of a partner with epoch 3. */
function standbyDispatcher() {
  const ignore = () => undefined;
  const host = { nowMs: () => 0, setTimer: () => ({ cancel: ignore }), log: ignore, random: () => 0.5 };
  const sent = [];
  const events = { onActive: ignore, onStandby: ignore, send: (message) => sent.push(textOf(message)) };
  const partnership = new Partnership(host, { id: 1 }, new CallTable(host, {}), events);
  partnership.onMessage({ type: 'alive', id: 2, role: 'active', epoch: 3, version: 2 });
  return { partnership, sent };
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
  return { written: statusSchema.parse(status), read: (stored) => statusSchema.parse(stored) };
}

const poolHandle = wire.poolHandle('carts');
const elementId = 0x8000_0001;
const element = {
  elementId,
  homeRegistrarId: 1,
  registrationLifeMs: 30_000,
  userTransport: { protocol: 'sctp', use: 'data-control', addresses: ['192.0.2.1'], port: 5_000 },
  policy: { name: 'round-robin' },
};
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

const file = process.argv[2];
const { stored } = file === undefined ? {} : JSON.parse(readFileSync(file, 'utf8'));
const output = {};
for (const [name, { written, read }] of Object.entries(samples))
  output[name] = stored ? { read: read(stored[name]), written } : written;
console.log(
  JSON.stringify(output, (_, value) =>
    value instanceof Map || value instanceof Uint8Array ? [...value] : value,
  ),
);
