import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { silent } from 'rserpool';
import { expect, onTestFinished, test, vi } from 'vitest';
import { questions } from '../src/availability/probe-lines.ts';
import type { Health } from '../src/availability/server-health.ts';
import type { ServerPool } from '../src/availability/server-pool.ts';
import { ServerProbe } from '../src/availability/server-probes.ts';
import { Servers } from '../src/availability/servers.ts';

const host = '127.0.0.1';
const probing = { question: questions.sip, log: silent, onAnswer: () => undefined };

test.each<[Health[], Health[]]>([
  [['refusing', 'silent', 'unreachable', 'dead', 'up'], ['up']],
  [
    ['refusing', 'silent', 'unreachable', 'dead'],
    ['refusing', 'silent'],
  ],
  [['unreachable', 'dead'], []],
])('of servers that are %j, a new call may go to %j', async (healths, expected) => {
  const members = healths.map((_, elementId) => ({ elementId, host, port: 1 + elementId }));
  const pool: Partial<ServerPool> = {
    select: () => Promise.resolve(members),
    close: () => Promise.resolve(),
  };
  const servers = new Servers(pool as ServerPool, probing);
  onTestFinished(() => servers.close());
  vi.spyOn(servers, 'healthOf').mockImplementation((elementId) => healths[elementId] ?? 'dead');
  expect((await servers.forCall()).map(({ elementId }) => healths[elementId])).toEqual(expected);
});

/** Probes a server that answers only its first source port. So the probes from the dispatcher's address get no answer. */
async function probeServer(status: string) {
  const socket = createSocket('udp4').bind(0, host);
  onTestFinished(() => void socket.close());
  await once(socket, 'listening');
  let routedPort: number | undefined;
  socket.on('message', (_request, { port }) => {
    routedPort ??= port;
    if (port === routedPort) socket.send(`SIP/2.0 ${status}\r\n\r\n`, port, host);
  });
  const log = vi.fn();
  const probe = new ServerProbe({ elementId: 1, host, port: socket.address().port }, { ...probing, log });
  onTestFinished(() => probe.close());
  const untilHealth = (health: Health): Promise<void> =>
    until(() => {
      probe.ask(host);
      expect(probe.health).toBe(health);
    });
  return { log, untilHealth };
}

test.each([
  ['answers OPTIONS with 503', 'refusing', '503 Service Unavailable', 'answers 503'],
  ["has no route to the dispatcher's address", 'unreachable', '200 OK', 'give it a route there'],
] as const)('a server that %s is %s, and the log says why', async (_what, health, status, text) => {
  const { log, untilHealth } = await probeServer(status);
  await untilHealth(health);
  expect(log).toHaveBeenLastCalledWith('warn', expect.stringContaining(text), expect.anything());
});
