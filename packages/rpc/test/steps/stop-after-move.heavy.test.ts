// A page knows from its server whether a step is running. That must not outlast the step when the call moves.
import type { Call } from 'rserpool/rpc';
import { expect, test } from 'vitest';
import { appOf } from '../web-app.ts';
import { chatClassOf, chatMethods, readAll } from './stop-support.ts';
import type { Chat, State } from './stop-support.ts';

async function* ask(call: Call, state: State): AsyncGenerator {
  await call.step('quote', () => 100);
  for (const word of ['one', 'two']) {
    state.notes.push(word);
    yield word;
  }
}

test('Stop ends a stream cleanly whose step has moved to an instance that reports no steps', async () => {
  const { open, send, storage } = appOf<new () => object>(
    Infinity,
    { methods: chatMethods },
    chatClassOf({ ask }),
  );
  let hasReported = false;
  const fetch: typeof send = async (...request) => {
    const response = await send(...request);
    const frames = await response.text();
    const shown = hasReported ? frames.replaceAll(/"steps":"\w+"/g, '"unknown":0') : frames;
    hasReported ||= frames.includes('"steps":"running"');
    return new Response(shown, response);
  };
  const chat = open({ fetch, maxResendBytes: 100_000 }).session({ storage }) as unknown as Chat;
  expect([await readAll(chat.ask(), 1), await chat.view(), hasReported]).toEqual([['one'], ['one'], true]);
});
