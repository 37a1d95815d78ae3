import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { cappedParts, cappedState } from '../src/messages/state-parts.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

test('only the beginning of an oversized state reaches the seal, without a copy', () => {
  const [fitting, huge] = [new Uint8Array(65_524), new Uint8Array(5_000_000)];
  expect(cappedState(fitting)).toBe(fitting);
  expect(cappedState(huge).buffer).toBe(huge.buffer);
  const parts = cappedParts({ private: huge, immutable: huge, public: huge });
  expect([parts.private, parts.immutable, parts.public].map(({ length }) => length)).toEqual([
    65_536, 65_536, 65_536,
  ]);
});

test('an oversized state is rejected with its real size, and never saved in part', async () => {
  const registrar = await startRegistrar();
  const huge = new Uint8Array(5_000_000);
  await startElement([registrar], {
    cookies: { keys: new Map([[1, randomBytes(32)]]), sealingKeyId: 1 },
    async serve(session) {
      for await (const message of session) {
        const sizes = [huge, { private: huge }, { immutable: huge }, { public: huge }].map((state) => {
          try {
            session.saveState(state);
            return 'saved';
          } catch (error) {
            return /got (\d+) bytes/.exec(String(error))?.[1];
          }
        });
        await session.send(`${message.text()} ${sizes.join()}`);
      }
    },
  });
  const session = await newUser([registrar]).openSession('TestPool', { commits: false });
  expect((await session.request('save')).text()).toBe('save 5000000,5000000,5000000,5000000');
});
