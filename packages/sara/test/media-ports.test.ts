import { expect, onTestFinished, test } from 'vitest';
import { MediaPorts } from '../src/forwarding/relay/media-ports.ts';

// Each turn of the event loop relays what the open streams have got, so a turn for each stream would make a takeover quadratic.
test('a takeover opens many streams in each turn of the event loop', async () => {
  const [first, streams] = [61_000, 50];
  const ports = new MediaPorts(
    {
      address: { host: '127.0.0.1', port: 5060 },
      innerHost: '127.0.0.1',
      first,
      last: first + 4 * streams - 1,
      inUse: Array.from({ length: streams }, (_, index) => first + 4 * index),
      reuseAddress: false,
      startsAnywhere: false,
    },
    () => undefined,
  );
  onTestFinished(() => ports.closeAll());
  let turns = 0;
  const count = (): void => {
    turns++;
    next = setImmediate(count);
  };
  let next = setImmediate(count);
  await ports.takeOver();
  clearImmediate(next);
  expect(turns).toBeLessThan(streams / 2);
});
