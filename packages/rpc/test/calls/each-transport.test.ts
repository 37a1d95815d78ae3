import { randomBytes } from 'node:crypto';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';
import { preSharedKeyTls } from '@rserpool/pool';
import { connect, serve, silent } from '../../src/index.ts';
import { startRegistrar } from '../../../pool/test/world.ts';
import { key } from '../calls-world.ts';

class Order {
  apples = 0;

  add(apples: number): number {
    return (this.apples += apples);
  }
}

const psk = randomBytes(32);

describe.each([
  ['SCTP', 'sctp:', { transport: 'sctp-udp' }],
  ['TCP', 'tcp:', { transport: 'tcp' }],
  ['TLS', 'tls:', { tls: preSharedKeyTls({ identity: 'test', key: psk, keyOf: () => psk }) }],
] as const)('over %s', (_name, scheme, network) => {
  test('a session outlives its server, its registrar, and its next server', async () => {
    const first = await startRegistrar(network);
    const second = await startRegistrar({ ...network, peers: [first.enrpAddress] });
    await until(() => second.state.ready);
    const options = { ...network, registrars: [first.asapAddress, second.asapAddress], log: silent };
    const startServer = async () => {
      const server = await serve('orders', Order, { ...options, signals: false, methods: ['add'], key });
      onTestFinished(() => server.abort());
      return server;
    };
    const orders = connect<typeof Order>('orders', { ...options, timeoutMs: 100_000 });
    onTestFinished(() => orders.close());
    const order = orders.session();

    const anna = await startServer();
    expect(anna.address).toContain(scheme);
    expect(await order.add(2)).toBe(2);
    const ben = await startServer();
    await anna.abort();
    expect(await order.add(3)).toBe(5);
    await first.stop();
    await startServer();
    await ben.abort();
    expect(await order.add(5)).toBe(10);
  });
});
