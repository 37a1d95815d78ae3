// node wire-additions-0.7.mjs          prints a sample of each addition that 0.7.0 made to the protocols
// node wire-additions-0.7.mjs FILE     prints how this build reads those under `stored` in the file, and what it writes for the same samples
// It uses fixed ports and a packet socket, so it needs its own network namespace. stream-prefixes.mjs has the additions for browsers.
// The records depend on the samples, so they never change. The imports of inner modules may follow a refactoring.
import { createSocket, Socket } from 'node:dgram';
import { EventEmitter, once } from 'node:events';
import { mock } from 'node:test';
import { BroadcastSocket } from '@rserpool/transport';
import * as wire from '@rserpool/wire';
import { readResume, resumeText } from './node_modules/@rserpool/rpc-engine/dist/server/resume.js';
import { AnswerParts } from './node_modules/@rserpool/pool-engine/dist/pool-user/whole-lists.js';
import { openBeacon } from './node_modules/@rserpool/sara/dist/recovery/address-beacon.js';
import { AddressProbe, answerProbes } from './node_modules/@rserpool/sara/dist/recovery/address-probe.js';
import { partnerMessages } from './node_modules/@rserpool/sara/dist/recovery/partner-messages.js';
import { noteOf } from './node_modules/@rserpool/sctp/dist/link/link-note.js';
import { testRefusalsAt } from './node_modules/@rserpool/sctp/dist/link/local-refusals.js';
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
  partnerHeartbeat,
  printSamples,
  standbyDispatcher,
  startingDispatcher,
} from './wire-samples.mjs';

/** Fails, instead of hanging, if a packet is no longer sent or understood. */
const nextEvent = (emitter, name) => once(emitter, name, { signal: AbortSignal.timeout(60_000) });

function commitNotice(sample) {
  const { written, read } = asap({ type: 'error', causes: [wire.causeOfCommitNotice(sample)] });
  return { written, read: (hex) => read(hex).message.causes.map(wire.commitNoticeOfCause) };
}

/** An answer in two messages, and the list that a client makes of them. */
function answerInParts(lastExtent) {
  const response = { type: 'handle-resolution-response', poolHandle, subscribed: true, causes: [] };
  const parts = [
    asap({ ...response, extent: 'continued', elements: [element] }),
    asap({ ...response, extent: lastExtent, elements: [{ ...element, elementId: 2 }], withdrawn: [3] }),
  ];
  function read(stored) {
    const answer = new AnswerParts();
    return stored.map((hex) => answer.join(wire.decodeAsap(bytesOf(hex)).message) ?? 'more follows');
  }
  return { written: parts.map(({ written }) => written), read };
}

function registrarList(doubtfulCount) {
  const transports = [1, 2, 3].map((host) => ({
    protocol: 'tcp',
    use: 'data',
    addresses: [`192.0.2.${host}`],
    port: 3_863,
  }));
  return asap({ type: 'server-announce', registrarId: 1, transports, listsRegistrars: true, doubtfulCount });
}

function resumedCall(prefixes) {
  const resume = resumeText({ prefixes });
  const { written, read } = callRequest({
    type: 'call',
    id: 1,
    method: 'events',
    attempt: 2,
    received: 2,
    taken: 2,
    resume,
  });
  return { written, read: (stored) => readResume(read(stored).resume) };
}

/** The packet with which SCTP tests whether its own host reports a closed port. */
function refusalProbe() {
  const send = mock.method(Socket.prototype, 'send');
  testRefusalsAt('127.0.0.1');
  const written = send.mock.calls.map((call) => hexOf(call.arguments[0]));
  send.mock.restore();
  return { written, read: (stored) => stored.map((hex) => noteOf(bytesOf(hex))) };
}

/** The last message of a dispatcher that hands over, and what its standby makes of that. */
function handover(isEnding) {
  const active = startingDispatcher();
  const partner = { ...partnerHeartbeat, epoch: 0 };
  active.partnership.onMessage({ ...partner, role: 'starting' });
  active.partnership.onMessage({ ...partner, role: 'standby', list: active.partnership.replication.list });
  active.partnership.handOver('a sample', { isEnding });
  function read(text) {
    const { partnership } = standbyDispatcher();
    partnership.onMessage(partnerMessages.parse(JSON.parse(text)));
    return { role: partnership.role, isPartnerEnding: partnership.isPartnerEnding };
  }
  return { written: active.sent.at(-1), read };
}

function dispatcherStatus(address) {
  const refused = { 'no-server': 0, 'servers-full': 0, overload: 0, 'no-port': 0 };
  const status = { role: 'active', address, pool: 'SipServers', load: 0, servers: [], streams: 0, refused };
  return { written: parseStatus(status), read: parseStatus };
}

const virtualIp = { host: '127.0.0.1', port: 5_060 };
/** These replace the random parts of a probe. */
const fixedId = '00000000-0000-4000-8000-000000000000';
const fixedPort = 40_000;

async function socketAtVirtualIp() {
  const socket = createSocket('udp4').bind(virtualIp.port, virtualIp.host);
  await nextEvent(socket, 'listening');
  return socket;
}

/** Lets a standby probe the virtual IP. @param answer is sent back, with the probe's Call-ID */
async function probeOfStandby(answer) {
  const socket = await socketAtVirtualIp();
  const results = new EventEmitter();
  const probe = new AddressProbe(virtualIp, (result) => results.emit('result', result));
  probe.ask();
  const [data, { address, port }] = await nextEvent(socket, 'message');
  const text = String(data);
  let result;
  if (answer !== undefined) {
    socket.send(answer.replace(fixedId, /^Call-ID: (\S+)/m.exec(text)[1]), port, address);
    [result] = await nextEvent(results, 'result');
  }
  probe.close();
  socket.close();
  return { text: text.replaceAll(/[\da-f-]{36}/g, fixedId).replaceAll(`:${port}`, `:${fixedPort}`), result };
}

async function answerOfActive(probe) {
  const socket = answerProbes(await socketAtVirtualIp(), () => true);
  const standby = createSocket('udp4');
  standby.send(probe, virtualIp.port, virtualIp.host);
  const [answer] = await nextEvent(standby, 'message');
  standby.close();
  socket.close();
  return String(answer);
}

/** Lets a dispatcher send a beacon to a neighbour that listens for EtherType 0x88b5, or hear `payload` from that neighbour. */
async function exchangeBeacon(payload) {
  const events = new EventEmitter();
  const neighbour = await BroadcastSocket.open((data) => events.emit('sent', String(data)));
  neighbour.bind('lo', 0x88b5);
  const beacon = await openBeacon(virtualIp, 'lo', console.error, () => events.emit('heard', 'heard'));
  if (payload === undefined) beacon.send();
  else neighbour.send(Buffer.from(payload));
  const [result] = await nextEvent(events, payload === undefined ? 'sent' : 'heard');
  beacon.close();
  neighbour.close();
  return result;
}

const hello = { type: 'hello', poolHandle, elementId: 0, wantsReceipts: true, commits: true };
const commit = { type: 'commit', count: 70_000, hasCookie: false, hasReply: false };
const { text: partnerProbe } = await probeOfStandby();

await printSamples({
  'resolution flag 0x10': asap({
    type: 'handle-resolution',
    poolHandle,
    subscribe: true,
    wantsWholePool: true,
  }),
  'response bits 0x40 and 0x80': answerInParts('whole'),
  'response bits 0x40 and 0xc0': answerInParts('truncated'),
  'announce bits 0x3f with 2 registrars': registrarList(2),
  'announce bits 0x3f, all set': registrarList(63),
  'hello flag 2': notice(hello),
  'hello flags 2 and 4': notice({ ...hello, hasCookie: true }),
  'welcome flag 2': notice({ type: 'welcome', poolHandle, elementId, commits: true }),
  'cause 0x8054': commitNotice(commit),
  'cause 0x8054 with a cookie': commitNotice({ ...commit, hasCookie: true }),
  'cause 0x8054 with a reply': commitNotice({ ...commit, hasReply: true }),
  'cause 0x8054 with both': commitNotice({ ...commit, hasCookie: true, hasReply: true }),
  'cause 0x8055': commitNotice({ type: 'end-of-messages' }),
  ...Object.fromEntries(
    ['closing', 'closed', 'failed'].map((status) => [
      `receipt with only the status ${status}`,
      notice({ type: 'receipt', status, readCounts: new Map() }),
    ]),
  ),
  'prefixes in resume': resumedCall(['0a1b2c', '3d4e5f']),
  'SCTP probe with both fields 0': refusalProbe(),
  'handover of a process that ends': handover(true),
  'handover of a process that stays': handover(false),
  'status with an address': dispatcherStatus('192.0.2.1:5060'),
  'OPTIONS to the partner': { written: partnerProbe, read: answerOfActive },
  'answer with the tag sara': {
    written: await answerOfActive(partnerProbe),
    read: async (answer) => (await probeOfStandby(answer)).result,
  },
  'beacon 0x88b5': { written: await exchangeBeacon(), read: exchangeBeacon },
});
