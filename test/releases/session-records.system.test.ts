// stored.system.test.ts shows that this tree gets the recorded results. These tests show that those results are the correct ones.
import { describe, expect, test } from 'vitest';
import { readFixture } from './project.ts';
import { records } from './stored/records.ts';

const releasesWith = (name: string) =>
  records.filter(({ program }) => program === name).map(({ release }) => release);

describe.each(releasesWith('message-tokens'))('the tokens of sessions with commits of %s', (release) => {
  const { stored, seen } = readFixture(release, 'message-tokens.json') as {
    stored: Record<string, string>;
    seen: object;
  };

  test('have their positions and states, and fit no other source', () => {
    const state = 'total=7 🏠';
    expect(seen).toEqual({
      'text as source': { position: 400, state },
      'function as source': { position: 5, state },
      'source false': { position: 'größe 3', state },
      'no source': { state },
      'no state': { position: 1 },
      compact: { position: 2, state: 'the largest' },
      parts: { position: 3, state: 'account', immutable: 'title', public: '7' },
      checkpoint: { position: 4, state },
      plain: { position: 6, state },
      converted: { position: 6, state },
      'other sources': ['state-refused', 'state-refused'],
    });
  });

  test('include both versions of tokens, and all three of cookies', () => {
    const versionsOf = (name: string): unknown[] => {
      const [version, , , cookie = ''] = stored[name]?.split('.') ?? [];
      return [version, Buffer.from(cookie, 'base64url')[1]];
    };
    expect(['source false', 'parts', 'compact'].map(versionsOf)).toEqual([
      ['c1', 1],
      ['c2', 2],
      ['c2', 3],
    ]);
  });
});

describe.each(releasesWith('session-keys'))('the RPC sessions of %s', (release) => {
  const { stored, seen } = readFixture(release, 'session-keys.json') as {
    stored: { lastSteps: Record<string, Record<string, string>> };
    seen: Record<string, object>;
  };

  describe.each([
    ['token', 3],
    ['page', 3],
    ['named', 40],
    ['named page', 40],
  ])('%s:', (kind, keyCount) => {
    test('reject their finished keys, and count each once', () => {
      expect(seen[`${kind}, keys`]).toMatchObject({
        result: ['duplicate-key', 'duplicate-key', 'declined'],
        cents: keyCount,
      });
    });

    test('give the next call another idempotency key', () => {
      const name = `${kind}, next key`;
      expect(seen[name]).toMatchObject({ result: 7, cents: 7 });
      expect(seen[name]).not.toMatchObject({ steps: stored.lastSteps[name] });
    });

    test.each(['failed', 'stopped'])(
      'resume a %s stream, and repeat only its last step, with its key',
      (situation) => {
        const name = `${kind}, ${situation}`;
        const open = kind !== 'token' && { method: 'order', input: 7, isStopped: situation === 'stopped' };
        expect(seen[name]).toEqual({
          result: { ...open, items: ['first quote', 'shipped'] },
          cents: -7,
          steps: { ship: stored.lastSteps[name]?.['ship'] },
        });
      },
    );
  });

  test.each(['token', 'named'])("give a step's repeated call its first answer: %s", (kind) => {
    expect(seen[`${kind}, answer`]).toEqual({ result: 1_000, cents: 1_001, steps: {} });
  });
});
