import { onTwoHosts } from '../hosts.ts';
import type { Hosts } from '../hosts.ts';
import { median } from '../measures.ts';
import { nodePair, usrsctpPair } from './peer-pair.ts';
import type { Measured, PeerPair } from './peer-pair.ts';
import { report, reportFigure, round } from './report.ts';
import { usrsctp } from './usrsctp.ts';

/** Runs of a second or more: in shorter ones, V8's compiler still takes a core. */
const sizes = [
  { messageBytes: 100, count: 640_000 },
  { messageBytes: 1_000, count: 128_000 },
  { messageBytes: 60_000, count: 2_560 },
];
/** Those with which usrsctp is fastest here; with its own 128 KiB it falls to half now and then. Its MTU does not count the headers of IP, UDP and SCTP. */
const usrsctpOptions = ['--buffer-bytes', '262144', '--path-mtu', '1460'];

/** Messages from one host to another on one association: `SctpSocket` without and with koffi, usrsctp, and TCP as the ceiling. */
export function measureMessages(isShort: boolean): Promise<void> {
  return onTwoHosts((hosts) => measureOn(hosts, isShort));
}

async function measureOn(hosts: Hosts, isShort: boolean): Promise<void> {
  for (const { messageBytes, count } of sizes) {
    const messages = isShort ? count / 16 : count;
    const results = await inTurn(openersOn(hosts), isShort ? 1 : 3, messages, messageBytes);
    const rates = (transport: string): number[] =>
      (results.get(transport) ?? []).map(({ receiver }) => messages / (receiver.elapsedMs / 1_000));
    const rate = (transport: string): number => median(rates(transport));
    if (messageBytes === 60_000 && results.has('usrsctp')) {
      reportFigure(
        '60 kB, MTU 1,500, with koffi: rate, times usrsctp',
        rate('socket-koffi') / rate('usrsctp'),
        '>= 2',
      );
      reportFigure(
        '60 kB, MTU 1,500, default install: rate, times usrsctp',
        rate('socket') / rate('usrsctp'),
        '>= 1',
      );
    }
    for (const [transport, measured] of results) {
      const microseconds = (side: 'sender' | 'receiver'): number =>
        round((median(measured.map((each) => each[side].cpuMs)) * 1_000) / messages, 2);
      report('messages', {
        transport,
        messageBytes,
        perSecond: Math.round(rate(transport)),
        fastest: Math.round(Math.max(...rates(transport))),
        megabytesPerSecond: round((rate(transport) * messageBytes) / 1e6, 1),
        senderMicroseconds: microseconds('sender'),
        receiverMicroseconds: microseconds('receiver'),
        ratioToTcp: round(rate(transport) / rate('tcp'), 2),
        ...(results.has('usrsctp') ? { ratioToUsrsctp: round(rate(transport) / rate('usrsctp'), 2) } : {}),
      });
    }
  }
}

type Opener = () => Promise<PeerPair>;

function openersOn(hosts: Hosts): ReadonlyMap<string, Opener> {
  const kinds = ['socket', 'socket-koffi', 'tcp'];
  const openers = new Map<string, Opener>(kinds.map((kind) => [kind, () => nodePair(kind, hosts)]));
  if (typeof usrsctp === 'string') return openers;
  const { program } = usrsctp;
  return openers.set('usrsctp', () => usrsctpPair(program, usrsctpOptions, hosts));
}

/** New processes for each turn, and two runs, of which the second counts: by then code is compiled and windows are open. */
async function inTurn(
  openers: ReadonlyMap<string, Opener>,
  rounds: number,
  count: number,
  messageBytes: number,
): Promise<Map<string, Measured[]>> {
  const results = new Map<string, Measured[]>([...openers.keys()].map((transport) => [transport, []]));
  for (let index = 0; index < rounds; index += 1) {
    for (const [transport, open] of openers) {
      const pair = await open();
      await pair.run(count, messageBytes);
      results.get(transport)?.push(await pair.run(count, messageBytes));
      await pair.stop();
    }
  }
  return results;
}
