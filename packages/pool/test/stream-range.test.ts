// A message for a stream that the SCTP association lacks must affect no other message.
import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import { ask, newUser, startElement, startRegistrar, undeliveredBy } from './world.ts';

const sctp = { transport: 'sctp-udp' } as const;
const missingStream = { streamId: 256 };

async function openSession(options = {}) {
  const received: string[] = [];
  const warnings: string[] = [];
  const registrar = await startRegistrar(sctp);
  await startElement([registrar], {
    ...sctp,
    async serve(served) {
      for await (const message of served) {
        received.push(message.text());
        await served.send(message.data);
      }
    },
  });
  const log = (level: string, event: string) => level === 'warn' && warnings.push(event);
  const user = newUser([registrar], { ...sctp, log });
  const session = await user.openSession('TestPool', {
    commits: false,
    retryDelayMs: { min: 1, max: 20 },
    ...options,
  });
  return { session, received, warnings };
}

test('a request is rejected, whether it is sent at once or queued', async () => {
  const { session } = await openSession();
  const askInvalid = () => session.request('x', missingStream).catch((error: unknown) => error);
  const invalid = { code: 'invalid-argument' };
  const replies = await Promise.all([askInvalid(), ask(session, 'a'), askInvalid(), ask(session, 'b')]);
  expect(replies).toMatchObject([invalid, 'a', invalid, 'b']);
  expect(session.state).toMatchObject({ failovers: 0, messagesSent: 2 });
});

test('a message that was queued during a failover is reported as undelivered', async () => {
  const { session, received, warnings } = await openSession();
  session.failover();
  await Promise.all([session.send('x', missingStream), session.send('a')]);
  await until(() => expect(received).toEqual(['a']));
  expect(warnings).toContain('messages not delivered');
  const error = await undeliveredBy(session.close());
  expect([error.texts, error.message]).toEqual([['x'], expect.stringContaining("check their 'streamId'")]);
});

test('such messages are kept only up to the queue limit, and each is logged', async () => {
  const { session, warnings } = await openSession({ maxQueuedMessages: 2 });
  for (const text of ['x', 'y', 'z']) {
    session.failover();
    await session.send(text, missingStream);
    await ask(session, 'a');
  }
  expect(warnings.filter((event) => event === 'messages not delivered')).toHaveLength(3);
  expect(await undeliveredBy(session.close())).toMatchObject({ texts: ['x', 'y'], lostCount: 1 });
});
