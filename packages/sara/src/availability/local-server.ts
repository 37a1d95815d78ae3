import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NetworkInterfaceInfo } from 'node:os';
import { silent } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { ProblemLog } from '../problem-log.ts';
import type { SipAddress } from '../sessions/address.ts';
import { isShortage, openLine, questions } from './probe-lines.ts';
import type { Line } from './probe-lines.ts';

/** A SIP server that has answered before has this time to answer `rserpool sara node`. */
const answerLimitMs = 1_000;
/** A check that takes longer has missed an answer. That of a server without OPTIONS waits for one in vain, and is still in time. */
export const sipCheckTimeoutMs = 1.5 * answerLimitMs;
const lookAgainMs = 500;

type Outcome = 'answer' | 'silence' | 'unreachable' | 'closed';

/** @throws Error if this machine lacks the descriptors or memory to ask */
async function askOnce(server: SipAddress): Promise<Outcome> {
  let line: Line | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<Outcome>((resolve, reject) => {
      timer = setTimeout(() => resolve('silence'), answerLimitMs);
      line = openLine(server, server.transport === undefined ? questions.sip : undefined, {
        onAnswer: () => resolve('answer'),
        onClosed: () => resolve('closed'),
        onFailure: (error) => (isShortage(error) ? reject(error) : resolve('unreachable')),
      });
    });
  } finally {
    clearTimeout(timer);
    line?.close();
  }
}

/**
 * How to see whether a server works: its port is open, and over UDP it answers OPTIONS, unless it never does. To be called again and again.
 * While this process cannot open a socket, the last result stands. A silent server may only be busy, so the check goes on asking it
 * until the signal is aborted.
 */
export function sipServerCheck(
  server: SipAddress,
  log: Log = silent,
): (signal: AbortSignal) => Promise<boolean> {
  const problems = new ProblemLog(log, 'check the server');
  let mustAnswer = server.transport !== undefined;
  let works = false;
  return async (signal) => {
    try {
      let outcome = await askOnce(server);
      while (outcome === 'silence' && mustAnswer && !signal.aborted) outcome = await askOnce(server);
      mustAnswer ||= outcome === 'answer';
      works = outcome === 'answer' || (outcome !== 'closed' && !mustAnswer);
      problems.onSuccess();
    } catch (error) {
      problems.onFailure(error);
    }
    return works;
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
  const problems = new ProblemLog(log, 'look for the server');
  let hasWarned = false;
  let lastOpen = '';
  while (!signal.aborted) {
    try {
      const own = ownAddresses();
      const results = await Promise.all(own.map(({ address }) => askOnce({ ...service, host: address })));
      const mustAnswer = results.includes('answer') || service.transport !== undefined;
      const open = own.filter((_address, index) =>
        mustAnswer ? results[index] === 'answer' : results[index] !== 'closed',
      );
      if (open.length > 0 && own.every((each) => each.family === 'IPv6' || open.includes(each)))
        return undefined;
      // A server that opens its port during one look seems to listen at only some addresses, so a second look must agree.
      const nowOpen = open.map(({ address }) => address).join();
      if (open.length > 0 && nowOpen === lastOpen) return open[0]?.address;
      lastOpen = nowOpen;
      if (open.length > 0) continue;
      if (!hasWarned)
        log('warn', 'waiting for a server to open its port', {
          port: service.port,
          tried: own.map(({ address }) => address),
        });
      hasWarned = true;
    } catch (error) {
      problems.onFailure(error);
    }
    await sleep(lookAgainMs);
  }
  return undefined;
}

/** The best first: other machines can use an address of the network best, and IPv4 rather than IPv6. */
function ownAddresses(): readonly NetworkInterfaceInfo[] {
  return Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses)
    .filter(({ scopeid = 0 }) => scopeid === 0)
    .sort(
      (one, other) => Number(one.internal) - Number(other.internal) || one.family.localeCompare(other.family),
    );
}
