import { VirtualClock, VirtualNetwork, VirtualTransport } from '@rserpool/virtual-network';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PartnerLink } from '../src/recovery/partner-link.ts';
import { Partnership } from '../src/recovery/partnership.ts';
import { CallTable } from '../src/sessions/call-table.ts';
import { readStatus } from '../src/status-client.ts';
import { noEvents } from './test-host.ts';
import { addresses, at } from './virtual-pair.ts';

test('a partner with a lower version of the format is disconnected, and the log says so', async () => {
  const clock = new VirtualClock(1);
  const [network, transport] = [new VirtualNetwork(clock), new VirtualTransport()];
  const [node, other] = [network.node(addresses[0]), network.node(addresses[1])];
  const host = node.host();
  const log = vi.spyOn(host, 'log').mockReturnValue();
  const alive = { type: 'alive', id: 2, role: 'active', epoch: 0, version: 1 };
  const data = Buffer.from(
    JSON.stringify({ ...alive, list: 1, copied: 0, isListening: true, takeoverMs: 300 }),
  );
  const [ignore, onDown] = [(): void => undefined, vi.fn()];
  await transport.port(other).listen(at(addresses[1]), (association) => {
    other.host().setTimer(0, () => association.send({ payloadProtocolId: 0, streamId: 0, data }));
    return { onUp: ignore, onWritable: ignore, onMessage: ignore, onDown };
  });
  const partnership = new Partnership(host, { id: 1 }, new CallTable(host, noEvents), {
    onActive: ignore,
    onStandby: ignore,
    send: (message) => link.send(message),
  });
  const link = new PartnerLink(host, transport.port(node), at(addresses[1]), partnership);
  clock.runFor(1_000);
  expect(log).toHaveBeenCalledWith(
    'error',
    'message of the other dispatcher not understood',
    expect.anything(),
  );
  expect(onDown).toHaveBeenCalled();
  expect(partnership.partner.state).toBe('absent');
});

test('a status that lacks fields is not used, and the log says why', async () => {
  const answer = vi.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json({ role: 'active' }));
  onTestFinished(() => answer.mockRestore());
  const log = vi.fn();
  expect(await readStatus({ host: '127.0.0.1', port: 8060 }, log)).toBeUndefined();
  const text = expect.stringContaining('127.0.0.1:8060 sends its status in another format') as string;
  expect(log.mock.calls).toEqual([['error', 'status of the dispatcher not understood', { text }]]);
});
