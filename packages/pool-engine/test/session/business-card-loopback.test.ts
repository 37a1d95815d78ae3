import { expect, test } from 'vitest';
import { elementParameter, shown } from './support/messages.ts';
import { SessionWorld } from './support/session-world.ts';

test('a business card for another machine has no loopback address', () => {
  const at = (elementId: number, ...addresses: string[]) => ({
    ...elementParameter(elementId),
    userTransport: { protocol: 'sctp', port: 7, use: 'data-control', addresses } as const,
  });
  const world = new SessionWorld();
  world.startElement(1, { businessCard: [at(2, '127.0.0.1'), at(3, '::1', '192.0.2.3')] });
  const received: unknown[] = [];
  const ignore = (): void => undefined;
  world.connectRaw(1, {
    onUp: ignore,
    onMessage: (message) => received.push(shown(message)),
    onWritable: ignore,
    onDown: ignore,
  });
  world.clock.runFor(20);
  expect(received).toMatchObject([{ elements: [at(3, '192.0.2.3')] }]);
});
