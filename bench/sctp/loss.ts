import { BenchProcess } from '../bench-process.ts';
import { loopback } from '../hosts.ts';
import { median } from '../measures.ts';
import type { LoadAddress } from './load-peer.ts';
import { nodePair, usrsctpPair } from './peer-pair.ts';
import type { Detour, PeerPair } from './peer-pair.ts';
import { report, reportFigure, round } from './report.ts';
import { usrsctp } from './usrsctp.ts';

const messageBytes = 1_000;
const delayMs = 10; // each way: 20 ms for a round trip
/** usrsctp's buffers as large as ours are. */
const usrsctpOptions = ['--buffer-bytes', '1048576'];

/** Each way. */
const lossRate = 0.02;

/** Throughput through a relay that loses and delays, with the protocol parameters of RFC 9260; ours and usrsctp in turn, seed by seed. */
export async function measureLoss(isShort: boolean): Promise<void> {
  const messages = isShort ? 750 : 3_000;
  const ours: number[] = [];
  const theirs: number[] = [];
  for (let seed = 1; seed <= (isShort ? 1 : 10); seed += 1) {
    ours.push(await measureOne(seed, messages, (detour) => nodePair('sctp', loopback, detour)));
    if (typeof usrsctp === 'string') continue;
    const { program } = usrsctp;
    theirs.push(
      await measureOne(seed, messages, (detour) => usrsctpPair(program, usrsctpOptions, loopback, detour)),
    );
  }
  if (theirs.length > 0)
    reportFigure('2 % loss, RTT 20 ms: rate, times usrsctp', median(ours) / median(theirs), '>= 1');
  report('loss', {
    lossRate,
    roundTripMs: 2 * delayMs,
    messageBytes,
    messages,
    ...ratesOf(ours, ''),
    ...(theirs.length > 0
      ? { ...ratesOf(theirs, 'usrsctp'), ratio: round(median(ours) / median(theirs), 2) }
      : {}),
  });
}

function ratesOf(rates: readonly number[], prefix: string): Record<string, number> {
  const name = (what: string): string =>
    prefix === '' ? what : `${prefix}${what[0]?.toUpperCase()}${what.slice(1)}`;
  return {
    [name('perSecond')]: Math.round(median(rates)),
    [name('slowest')]: Math.round(Math.min(...rates)),
    [name('fastest')]: Math.round(Math.max(...rates)),
  };
}

/** Messages a second. */
async function measureOne(
  seed: number,
  messages: number,
  open: (detour: Detour) => Promise<PeerPair>,
): Promise<number> {
  const relay = new Relay(seed);
  const pair = await open(relay.detour);
  const { receiver } = await pair.run(messages, messageBytes);
  await pair.stop();
  await relay.stop();
  return messages / (receiver.elapsedMs / 1_000);
}

class Relay {
  #process: BenchProcess | undefined;
  readonly #arguments: readonly number[];

  constructor(seed: number) {
    // The relay's generator ignores the lowest bit, and begins with losses if the seed is small.
    this.#arguments = [lossRate, delayMs, Math.imul(seed, 0x9e37_79b1) >>> 0];
  }

  readonly detour: Detour = async ({ port, udpPort }): Promise<LoadAddress> => {
    const program = new URL('./relay-process.ts', import.meta.url);
    this.#process = new BenchProcess(program, [udpPort, ...this.#arguments]);
    return { port, udpPort: await this.#process.next<number>() };
  };

  async stop(): Promise<void> {
    await this.#process?.stop();
  }
}
