import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Phone } from '../src/demo/phone.ts';

const host = '127.0.0.1';

test('a phone that is closed during an unanswered INVITE stops its retransmissions', async () => {
  const silentProxy = createSocket('udp4').bind(0, host);
  await once(silentProxy, 'listening');
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => {
    vi.useRealTimers();
    silentProxy.close();
  });
  const phone = new Phone(host, { host, port: silentProxy.address().port });
  void phone.dial();
  await once(silentProxy, 'message');
  vi.advanceTimersByTime(500);
  const repeated = await once(silentProxy, 'message');
  expect(String(repeated[0])).toMatch(/^INVITE /);

  phone.close();

  expect(vi.getTimerCount()).toBe(0);
});
