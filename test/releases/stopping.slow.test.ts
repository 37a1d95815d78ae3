import { until } from '@rserpool/testkit/until';
import { Registrar, connect, silent } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';
import { expect, onTestFinished, test } from 'vitest';
import { rpcLibraries } from './libraries.ts';
import type { RpcVersion } from './libraries.ts';

test('Stop ends a stream cleanly whose interrupted step a server of 1.0.0 has completed', async () => {
  let quotes = 0;
  class Chat {
    words: string[] = [];

    view(): string[] {
      return this.words;
    }

    async *ask(_: undefined, call: Call): AsyncGenerator<string> {
      await call.step('quote', () => (++quotes === 1 ? new Promise(() => undefined) : 100));
      for (const word of ['one', 'two']) {
        this.words.push(word);
        yield word;
      }
    }
  }
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
  onTestFinished(() => registrar.stop());
  const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 60_000 };
  const serve = async (release: RpcVersion) => {
    const options = { ...network, key: '5e'.repeat(32), methods: ['view', 'ask'] };
    const server = await rpcLibraries[release].serve<object>('chats', Chat, options);
    onTestFinished(() => server.abort());
    return server;
  };
  const client = connect<typeof Chat>('chats', network);
  onTestFinished(() => client.close());
  const chat = client.session();

  const first = await serve('today');
  const words = chat.ask()[Symbol.asyncIterator]();
  const firstWord = words.next();
  await until(() => quotes === 1);
  await serve('1.0.0');
  await first.abort();
  expect((await firstWord).value).toBe('one');
  await words.return?.();
  expect(await chat.view()).toEqual(['one']);
});
