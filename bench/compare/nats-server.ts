import { setTimeout } from 'node:timers/promises';
import { JSONCodec, connect } from 'nats';
import type { KV } from 'nats';

interface Order {
  readonly apples: number;
  readonly lastCall: string;
}
interface Request {
  readonly order: string;
  readonly call: string;
  readonly apples: number;
}
const json = JSONCodec();

const connection = await connect({ servers: process.env['NATS_URL']?.split(',') ?? [] });
const orders = await openStore();

/** A new cluster passes its health check before JetStream answers every request. */
async function openStore(attempt = 1): Promise<KV> {
  try {
    return await connection.jetstream().views.kv('orders', { replicas: 3, allow_direct: false });
  } catch (error) {
    if (attempt === 5) throw error;
    await setTimeout(500);
    return openStore(attempt + 1);
  }
}

async function add({ order, call, apples }: Request): Promise<number> {
  const entry = await orders.get(order);
  const old = entry?.json<Order>() ?? { apples: 0, lastCall: '' };
  if (old.lastCall === call) return old.apples; // it was done, but its answer got lost
  const changed: Order = { apples: old.apples + apples, lastCall: call };
  await orders.put(order, json.encode(changed), { previousSeq: entry?.revision ?? 0 }); // fails if another server was faster
  return changed.apples;
}

const running = new Set<Promise<unknown>>();
const service = await connection.services.add({ name: 'orders', version: '1.0.0' });
service.addEndpoint('add', {
  subject: 'orders.add',
  handler(_, message) {
    const call = add(message.json<Request>())
      .then((apples) => message.respond(json.encode(apples)))
      .catch((error: unknown) => message.respondError(500, String(error)))
      .finally(() => running.delete(call));
    running.add(call);
  },
});

process.once('SIGTERM', () => {
  void service
    .stop()
    .then(() => Promise.all(running))
    .then(() => connection.drain());
});
