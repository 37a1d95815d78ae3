import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from 'rserpool';
import type { SipAddress } from '../sessions/address.ts';
import { openLine, questions } from './probe-lines.ts';
import type { Line } from './probe-lines.ts';

/** A SIP server that has answered before has this time to answer `rserpool sara node`. */
const answerLimitMs = 1_000;
const lookAgainMs = 500;

async function askOnce(server: SipAddress): Promise<'answer' | 'silence' | 'closed'> {
  let line: Line | undefined;
  const result = await new Promise<'answer' | 'silence' | 'closed'>((resolve) => {
    const events = { onAnswer: () => resolve('answer'), onClosed: () => resolve('closed') };
    line = openLine(server, server.transport === undefined ? questions.sip : undefined, events);
    setTimeout(() => resolve('silence'), answerLimitMs).unref();
  });
  line?.close();
  return result;
}

/**
 * How to see whether a server works: its port is open, and over UDP it answers OPTIONS, unless it never does. To be called again and again.
 */
export function sipServerCheck(server: SipAddress): () => Promise<boolean> {
  let mustAnswer = server.transport !== undefined;
  return async () => {
    const result = await askOnce(server);
    mustAnswer ||= result === 'answer';
    return result === 'answer' || (result === 'silence' && !mustAnswer);
  };
}

/**
 * Waits until a server has a port of this machine.
 * @returns the address to register; undefined if it listens at all of them, or if the signal came first
 */
export async function findLocalServer(
  service: Omit<SipAddress, 'host'>,
  log: Log,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (let looks = 0; !signal.aborted; looks++) {
    // Other machines can use an address of the network best, and IPv4 rather than IPv6.
    const own = Object.values(networkInterfaces())
      .flatMap((addresses = []) => addresses)
      .filter(({ scopeid = 0 }) => scopeid === 0)
      .sort(
        (one, other) =>
          Number(one.internal) - Number(other.internal) || one.family.localeCompare(other.family),
      );
    const results = await Promise.all(own.map(({ address }) => askOnce({ ...service, host: address })));
    const wanted = results.includes('answer') || service.transport !== undefined ? 'answer' : 'silence';
    const open = own.filter((_address, index) => results[index] === wanted);
    if (open.length > 0)
      return own.every((each) => each.family === 'IPv6' || open.includes(each))
        ? undefined
        : open[0]?.address;
    if (looks === 0)
      log('warn', 'waiting for a server to open its port', {
        port: service.port,
        tried: own.map(({ address }) => address),
      });
    await sleep(lookAgainMs);
  }
  return undefined;
}
