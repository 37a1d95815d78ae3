// Sessions with commits between 0.7.0 and this tree. stored/wire-additions-0.7.mjs has only single messages of that protocol.
import { once } from 'node:events';
import * as today from 'rserpool';
import type { ServedSession } from 'rserpool';
import { describe, expect, onTestFinished, test } from 'vitest';
import { oldLibrary } from '../../packages/rserpool/test/old-library.ts';

const libraries = { '0.7.0': await oldLibrary('c7229710'), today };
const versions = ['0.7.0', 'today'] as const;
const patienceMs = 100_000;
const cookies = { keys: new Map([[1, Buffer.alloc(32, 0x5e)]]), sealingKeyId: 1, encrypt: true };
const common = { transport: 'tcp', timing: { heartbeatTimeoutMs: patienceMs }, log: today.silent } as const;

/** Appends each message to the state, and answers '?' with it. */
async function append(served: ServedSession): Promise<void> {
  let letters = Buffer.from(served.state ?? []).toString();
  for await (const message of served) {
    if (message.text() === '?') await served.commit(message, { reply: letters });
    else await served.commit(message, { state: Buffer.from((letters += message.text())) });
  }
}

const mixes = versions.flatMap((client) =>
  versions.flatMap((first) => versions.map((second) => ({ client, first, second }))),
);

describe.each(mixes.filter((mix) => new Set(Object.values(mix)).size > 1))(
  'a client of $client, which moves from a server of $first to one of $second',
  ({ client, first, second }) => {
    test.each(['crash', 'drain'])('has each message once in its state after a %s', async (ending) => {
      const registrar = await today.Registrar.start({
        ...common,
        asap: '127.0.0.1:0',
        enrp: '127.0.0.1:0',
        timers: { keepAliveTimeoutMs: patienceMs },
      });
      onTestFinished(() => registrar.stop()); // after the servers, which would otherwise wait for it
      const network = { ...common, registrars: [registrar.asapAddress] };
      const register = async (version: typeof first, serve: typeof append) => {
        const options = { ...network, pool: 'letters', commits: true, cookies, timeoutMs: patienceMs, serve };
        const server = await libraries[version].PoolElement.register(options);
        onTestFinished(() => server.abort());
        return server;
      };

      // The first server commits 'a', and holds 'b' and 'c' when it ends.
      const leaving = await register(first, async (served) => {
        const batch = [];
        served.on('drain', () => void served.close());
        for await (const message of served) {
          if (message.text() === 'a') await served.commit(message, { state: Buffer.from('a'), reply: 'a' });
          else if (batch.push(message) === 2)
            void (ending === 'crash' ? leaving.abort() : leaving.drain(patienceMs));
        }
        if (ending === 'drain') await served.commit(batch, { state: Buffer.from('abc') });
      });
      await using user = new libraries[client].PoolUser(network);
      const limits = { timeoutMs: patienceMs, connectTimeoutMs: patienceMs, commitTimeoutMs: patienceMs };
      const session = await user.openSession('letters', { commits: true, ...limits });
      await session.request('a');
      await register(second, append);
      const moved = once(session, 'failover');
      for (const letter of 'bc') await session.send(letter);
      await moved;
      await session.send('d');

      expect((await session.request('?')).text()).toBe('abcd');
      expect(await session.close()).toMatchObject({ undelivered: [] });
    });
  },
);
