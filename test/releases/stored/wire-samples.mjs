// What the programs wire-additions*.mjs share. A sample has what this build writes (`written`), and a function that reads a release's record of that (`read`).
import { readFileSync } from 'node:fs';
import * as wire from '@rserpool/wire';
import { callMessage, readRequest } from './node_modules/@rserpool/rpc-engine/dist/call-messages.js';
import { textOf } from './node_modules/@rserpool/sara/dist/recovery/partner-messages.js';
import { Partnership } from './node_modules/@rserpool/sara/dist/recovery/partnership.js';
import { CallTable } from './node_modules/@rserpool/sara/dist/sessions/call-table.js';
import { statusSchema } from './node_modules/@rserpool/sara/dist/status.js';

export const poolHandle = wire.poolHandle('carts');
export const elementId = 0x8000_0001;
export const element = {
  elementId,
  homeRegistrarId: 1,
  registrationLifeMs: 30_000,
  userTransport: { protocol: 'sctp', use: 'data-control', addresses: ['192.0.2.1'], port: 5_000 },
  policy: { name: 'round-robin' },
};

export const hexOf = (bytes) => Buffer.from(bytes).toString('hex');
export const bytesOf = (hex) => Uint8Array.from(Buffer.from(hex, 'hex'));

export const asap = (message) => ({
  written: hexOf(wire.encodeAsap(message, 'rfc')),
  read: (hex) => wire.decodeAsap(bytesOf(hex)),
});

export function notice(sample) {
  const { written, read } = asap({ type: 'error', causes: [wire.causeOfNotice(sample)] });
  return { written, read: (hex) => read(hex).message.causes.map(wire.noticeOfCause) };
}

export function callRequest(head) {
  const message = callMessage(head);
  return {
    written: { ...message, data: Buffer.from(message.data).toString() },
    read: (stored) => readRequest({ ...stored, data: Buffer.from(stored.data) }).head,
  };
}

/** A dispatcher with id 1 in virtual time, which has not heard its partner yet. */
export function startingDispatcher() {
  const ignore = () => undefined;
  const host = {
    nowMs: () => 0,
    setTimer: () => ({ cancel: ignore }),
    log: ignore,
    random: () => 0.5,
    randomUint32: () => 6,
  };
  const sent = [];
  const events = { onActive: ignore, onStandby: ignore, send: (message) => sent.push(textOf(message)) };
  return { partnership: new Partnership(host, { id: 1 }, new CallTable(host, {}), events), sent };
}

/** Of the dispatcher with id 2, without its role and epoch. */
export const partnerHeartbeat = {
  type: 'alive',
  id: 2,
  version: 2,
  takeoverMs: 300,
  list: -1,
  copied: 0,
  isListening: false,
};

/** Reads a sample that has only some fields of a dispatcher's status. */
export function parseStatus(sample) {
  return statusSchema.pick(Object.fromEntries(Object.keys(sample).map((name) => [name, true]))).parse(sample);
}

/** A dispatcher that is the standby of a partner with epoch 3. */
export function standbyDispatcher() {
  const dispatcher = startingDispatcher();
  dispatcher.partnership.onMessage({ ...partnerHeartbeat, role: 'active', epoch: 3 });
  return dispatcher;
}

/** Prints what this build writes. If the command line names a record, it also prints how this build reads that. */
export async function printSamples(samples) {
  const file = process.argv[2];
  const { stored } = file === undefined ? {} : JSON.parse(readFileSync(file, 'utf8'));
  const output = {};
  for (const [name, { written, read }] of Object.entries(samples))
    output[name] = stored ? { read: await read(stored[name]), written } : written;
  console.log(
    JSON.stringify(output, (_, value) =>
      value instanceof Map || value instanceof Uint8Array ? [...value] : value,
    ),
  );
}
