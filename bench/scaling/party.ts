// Some servers or clients in a process of their own. Arguments: the network, the registrar, the role, and their number.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, serve, silent } from 'rserpool';
import type { Pool } from 'rserpool';
import { networks, usage } from './common.ts';
import type { NetworkName, Request } from './common.ts';

/** On average. */
const callIntervalMs = 200;

interface Named {
  name(): string;
}

const [network, registrar = '', role, count] = process.argv.slice(2);
const options = { registrars: [registrar], log: silent, ...networks[network as NetworkName] };
const clients: Pool<Named>[] = [];

async function slowestCallMs(client: Pool<Named>, durationMs: number): Promise<number> {
  const endMs = performance.now() + durationMs;
  let slowestMs = 0;
  do {
    await sleep(Math.random() * 2 * callIntervalMs);
    const startMs = performance.now();
    await client.name();
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
  } while (performance.now() < endMs);
  return slowestMs;
}

async function answer(request: Request): Promise<number> {
  if ('measure' in request) return usage[request.measure]();
  if ('callForMs' in request)
    return Math.max(
      ...(await Promise.all(clients.map((client) => slowestCallMs(client, request.callForMs)))),
    );
  const meet = async (client: Pool<Named>): Promise<void> => {
    for (const met = new Set<string>(); met.size < request.meetServers;) met.add(await client.name());
  };
  return (await Promise.all(clients.map(meet))).length;
}

process.on('disconnect', () => process.exit());
for (let made = 0; made < Number(count); made += 1) {
  const name = randomUUID();
  if (role === 'client') clients.push(connect<Named>('scaling', options));
  else
    await serve(
      'scaling',
      { name: () => name },
      { ...options, policy: { name: 'round-robin' }, signals: false },
    );
}
process.on('message', (request: Request) => void answer(request).then((result) => process.send?.(result)));
process.send?.('ready');
