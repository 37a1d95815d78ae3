// Dispatchers before 0.8.0 whose messages lack what is now required.
import { VirtualClock, VirtualNetwork, VirtualTransport } from '@rserpool/virtual-network';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { PartnerLink } from '../src/recovery/partner-link.ts';
import type { Role } from '../src/recovery/partner-messages.ts';
import { Partnership } from '../src/recovery/partnership.ts';
import { CallTable } from '../src/sessions/call-table.ts';
import { readStatus } from '../src/status-client.ts';
import { noEvents } from './test-host.ts';
import { addresses, at, call } from './virtual-pair.ts';

/** A dispatcher whose partner sends these heartbeats, each followed by a call. */
async function runBeside(role: Role, fields: object) {
  const clock = new VirtualClock(1);
  const [network, transport] = [new VirtualNetwork(clock), new VirtualTransport()];
  const [node, other] = [network.node(addresses[0]), network.node(addresses[1])];
  const host = node.host();
  const log = vi.spyOn(host, 'log').mockReturnValue();
  const calls = new CallTable(host, noEvents);
  calls.put(call('own'));
  const received = new Set<unknown>();
  let connections = 0;
  await transport.port(other).listen(at(addresses[1]), (association) => {
    const send = (message: object): void =>
      void association.send({
        payloadProtocolId: 0,
        streamId: 0,
        data: Buffer.from(JSON.stringify(message)),
      });
    const beat = (): void => {
      send({ type: 'alive', id: 2, role, epoch: 0, ...fields });
      send({ type: 'list' });
      send({ type: 'call', call: call('foreign') });
      other.host().setTimer(50, beat);
    };
    connections++;
    other.host().setTimer(0, beat);
    return {
      ...{ onUp: () => undefined, onWritable: () => undefined, onDown: () => undefined },
      onMessage: ({ data }) =>
        received.add((JSON.parse(Buffer.from(data).toString()) as { type: unknown }).type),
    };
  });
  const partnership = new Partnership(host, { id: 1 }, calls, {
    ...{ onActive: () => undefined, onStandby: () => undefined },
    send: (message) => link.send(message),
  });
  const link = new PartnerLink(host, transport.port(node), at(addresses[1]), partnership);
  clock.runFor(5_000);
  const errors = log.mock.calls.filter(([level]) => level === 'error');
  return { partnership, errors, received, connections, ids: [...calls.walk()].map(({ id }) => id) };
}

describe.each([
  ['no version', {}],
  ['no count of copied calls', { version: 2, list: 1 }],
  ['no time for a takeover', { version: 2, list: 1, copied: 0, isListening: true }],
])('a partner whose heartbeat has %s', (_, fields) => {
  test.each([
    ['active', 'standby'],
    ['standby', 'active'],
  ] as const)('is rejected as the %s one, but only one of them serves', async (role, ownRole) => {
    const { partnership, errors, ...exchanged } = await runBeside(role, fields);
    const text = expect.stringContaining('upgrade both dispatchers to 0.8.0 first') as string;
    expect(errors).toEqual([['error', 'the other dispatcher is too old', { text }]]);
    expect(exchanged).toEqual({ received: new Set(['alive']), connections: 1, ids: ['own'] });
    expect([partnership.role, partnership.partner]).toEqual([ownRole, { state: role }]);
    expect([partnership.isStandbyReady, partnership.handOver('it ends')]).toEqual([false, false]);
  });
});

test('a status that lacks fields is not used, and the log says why', async () => {
  const answer = vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json({ role: 'active' }));
  onTestFinished(() => answer.mockRestore());
  const log = vi.fn();
  expect(await readStatus({ host: '127.0.0.1', port: 8060 }, log)).toBeUndefined();
  const text = expect.stringContaining('127.0.0.1:8060 runs an rserpool older than 0.8.0') as string;
  expect(log.mock.calls).toEqual([['error', 'the dispatcher is too old', { text }]]);
});
