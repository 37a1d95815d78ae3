import { expect, onTestFinished, test } from 'vitest';
import { userOfEquals } from '../src/pool-element/recommendations.ts';
import { echo, startElement, startRegistrar } from './world.ts';

test('a server compares its load only with servers that have its labels, on any host', async () => {
  const registrar = await startRegistrar();
  for (const [index, zone] of ['a', 'b', 'a'].entries())
    await startElement([registrar], {
      serve: echo(''),
      elementId: index + 1,
      labels: { zone, host: `web-${index}` },
    });
  const user = userOfEquals({
    pool: 'TestPool',
    registrars: [registrar.asapAddress],
    labels: { zone: 'a', host: 'web-0' },
  });
  onTestFinished(() => user.close());
  expect((await user.resolve('TestPool')).map(({ elementId }) => elementId)).toEqual([1, 3]);
});
