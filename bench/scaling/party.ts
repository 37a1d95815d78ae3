// A registrar, or some servers or clients, in a process of their own. Arguments: the network, the role, the number of servers
// or clients, and their registrar. With a last argument --release, it uses the library of the last release.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import tls from 'node:tls';
import { silent } from 'rserpool';
import type { Pool } from 'rserpool/rpc';
import { library } from '../call/library.ts';
import { usage } from './common.ts';
import type { Request } from './common.ts';

/** On average. */
const callIntervalMs = 200;

/** The handshakes of a whole pool keep a small machine busy for longer than the default. */
const timeoutMs = 120_000;

interface Named {
  name(): string;
}

const { preSharedKeyTls, Registrar, connect, serve } = library;
const [networkName, role, count = 0, registrar = ''] = process.argv.slice(2);
// Handshakes are not measured, and the curve that Node 20 chooses for pre-shared keys makes 10,000 of them take minutes.
tls.DEFAULT_ECDH_CURVE = 'X25519';
const key = Buffer.alloc(32, 1);
const network = {
  log: silent,
  ...(networkName === 'tls'
    ? { tls: preSharedKeyTls({ identity: 'bench', key, keyOf: () => key }) }
    : { transport: networkName === 'tcp' ? ('tcp' as const) : ('sctp-udp' as const) }),
};
const options = { ...network, registrars: [registrar] };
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
  if (role === 'client') clients.push(connect<Named>('scaling', { ...options, timeoutMs }));
  else
    await serve(
      'scaling',
      { name: () => name },
      { ...options, methods: ['name'], policy: { name: 'round-robin' }, signals: false },
    );
}
process.on('message', (request: Request) => void answer(request).then((result) => process.send?.(result)));
if (role === 'registrar') {
  const { asapAddress } = await Registrar.start({ ...network, asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  process.send?.(asapAddress);
} else process.send?.('ready');
