import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import { describe, expect, test } from 'vitest';
import type { SavedState, ServedSession, SessionOptions } from '../src/index.ts';
import { deferred } from '../src/waiting.ts';
import { startCommitPool } from './commit-pool.ts';
import type { ElementOptions } from './world.ts';

const savers = {
  commit: async (served: ServedSession, state: SavedState) => {
    for await (const message of served) await served.commit(message, { state, reply: 'saved' });
  },
  checkpoint: async (served: ServedSession, state: SavedState) => {
    served.saveState(state);
    for await (const message of served) await served.commit(message, { reply: 'saved' });
  },
  'saveState without commits': async (served: ServedSession, state: SavedState) => {
    served.saveState(state);
    for await (const message of served) await served.send(message.data);
  },
};

/** Saves a state, and fails over. @returns the client's session, and the server's that has got the state */
async function restore(
  state: SavedState,
  way: keyof typeof savers = 'commit',
  options: { server?: ElementOptions; client?: SessionOptions } = {},
) {
  const commits = way !== 'saveState without commits';
  const restored = deferred<ServedSession>();
  function serve(served: ServedSession): Promise<void> {
    served.on('state', () => restored.resolve(served));
    return savers[way](served, state);
  }
  const { open } = await startCommitPool({ serve, commits, resumable: undefined, ...options.server });
  const session = await open({ commits, ...options.client });
  await session.request('save');
  session.failover();
  return { session, served: await restored.promise };
}

describe.each(['commit', 'checkpoint', 'saveState without commits'] as const)('by %s', (way) => {
  test.each(['\uFEFF{"größe":"😀"}', ''])('the state %j reads back unchanged', async (state) => {
    expect((await restore(state, way)).served.state?.text()).toBe(state);
  });

  test('parts can be text, on both sides', async () => {
    const { session, served } = await restore(
      { private: 'key', immutable: Buffer.from('title'), public: '' },
      way,
      {
        client: { deriveState: (_message, parts) => `${parts.immutable.text()} 1` },
      },
    );
    const [atServer, atClient] = [served.stateParts, session.stateParts];
    expect([served.state?.text(), atServer?.private.text(), atServer?.public.text()]).toEqual([
      'key',
      'key',
      'title 1',
    ]);
    expect([atServer?.immutable.text(), atClient?.immutable.text()]).toEqual(['title', 'title']);
  });
});

test('an empty string is a state in a plain cookie too', async () => {
  const { served } = await restore('', 'commit', { server: { cookies: 'plain' } });
  expect(served.state?.text()).toBe('');
});

test('a restored state and its parts convert to their text', async () => {
  const { session, served } = await restore({ private: '2', immutable: '{"größe":3}', public: '4' });
  expect([Number(served.state), Number(served.stateParts?.public)]).toEqual([2, 4]);
  expect(JSON.parse(String(session.stateParts?.immutable))).toEqual({ größe: 3 });
  expect((served.state as Uint8Array as Buffer).toString('hex')).toBe('32');
});

test('a restored state is an ordinary Uint8Array, whose text() rejects other bytes', async () => {
  const bytes = Uint8Array.of(0xff, 1);
  const { state = assert.fail('no state') } = (await restore(bytes)).served;
  for (const same of [state, structuredClone(state), Uint8Array.from(Buffer.from(state))])
    assert.deepStrictEqual(same, bytes);
  expect(state).toStrictEqual(bytes);
  expect(() => state.text()).toThrow(/invalid-argument.*expected UTF-8/);
});

test.each<[string, unknown, string]>([
  ['half of a character', '😀😀'.slice(0, 3), 'lone surrogate) at index 2'],
  ['too many bytes in UTF-8', '€'.repeat(30_000), 'got 90000 bytes'],
  ['a number as a part', { public: 7 }, 'public part: expected a string or Uint8Array'],
  ['an object that is not serialised', { rows: 1 }, 'JSON.stringify'],
])('a state with %s is rejected', async (_name, state, text) => {
  const { open, warnings } = await startCommitPool({
    serve: (served) => savers.commit(served, state as SavedState),
  });
  await (await open()).send('save');
  await until(() => expect(warnings.get('serve threw')).toContain(text));
});
