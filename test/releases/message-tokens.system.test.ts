// Tokens of sessions with commits, whose servers ran 0.8.0 with RSERPOOL_KEY. 61c7fb14/make-message-tokens.mjs says how they were made.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PoolElement, PoolUser, Registrar, sealToken, silent } from 'rserpool';
import type { PoolElementOptions, ServedSession, Session } from 'rserpool';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { runHere } from '../../packages/cli/test/run-here.ts';
import { cleanUp, readFixture, temporaryFolder } from './project.ts';

const tokens = readFixture('61c7fb14', 'message-tokens.json') as Record<
  'plain' | 'credential' | 'credentialKey' | 'largestSigned',
  string
>;
const key = '5e'.repeat(32);

beforeEach(() => void vi.stubEnv('RSERPOOL_KEY', key));
afterEach(() => void vi.unstubAllEnvs());
afterEach(cleanUp);

/** Answers with the restored state, and saves each message as the new one. */
async function serve(served: ServedSession): Promise<void> {
  for await (const message of served)
    await served.commit(message, { state: message.data, reply: served.state });
}

async function resume(
  from: string,
  options: Partial<PoolElementOptions>,
  keyFolder?: string,
): Promise<Session> {
  const as = (identity: string) => ({ log: silent, credential: keyFolder && join(keyFolder, identity) });
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...as('registrar') });
  onTestFinished(() => registrar.stop());
  const network = { registrars: [registrar.asapAddress] };
  const settings = { pool: 'letters', commits: true, resumable: true, timeoutMs: 60_000, serve };
  const server = await PoolElement.register({ ...network, ...as('server'), ...settings, ...options });
  onTestFinished(() => server.abort());
  const user = new PoolUser({ ...network, ...as('client') });
  onTestFinished(() => user.close());
  return user.openSession('letters', { from, source: false, timeoutMs: 60_000 });
}

const exchange = async (session: Session, state: string): Promise<string> =>
  (await session.request(state)).text();

test("a plain token opens with cookies: 'plain', and with a key after sealToken", async () => {
  const plain = await resume(tokens.plain, { cookies: 'plain' });
  const sealed = await resume(sealToken(tokens.plain, { pool: 'letters', key }), {});
  for (const session of [plain, sealed])
    expect([session.position, await exchange(session, '?')]).toEqual([3, 'abc']);
});

test("beside RSERPOOL_KEY, a credential's key opens its tokens and still encrypts", async () => {
  const folder = join(temporaryFolder(), 'keys');
  expect((await runHere(['keys', folder, '--pool', 'letters'])).code).toBe(0);
  writeFileSync(join(folder, 'server/state.key'), tokens.credentialKey);
  const session = await resume(tokens.credential, {}, folder);
  expect(await exchange(session, 'next')).toBe('abc');
  expect(await exchange(await resume(session.save(), { key: tokens.credentialKey }), '?')).toBe('next');

  const ofVariable = sealToken(tokens.plain, { pool: 'letters', key });
  expect(await exchange(await resume(ofVariable, {}, folder), '?')).toBe('abc');
});

test('the largest signed state resumes, gets a new key, and is saved again encrypted', async () => {
  const keysOf = (...ids: number[]) => ({
    keys: new Map(ids.map((id) => [id, new Uint8Array(32).fill(id)])),
    sealingKeyId: Math.max(...ids),
  });
  const [stored, next] = ['a'.repeat(65_464), 'b'.repeat(65_464)];
  const session = await resume(tokens.largestSigned, { cookies: keysOf(7) });
  expect(await exchange(session, next)).toBe(stored);
  expect(Buffer.from(session.save().split('.')[3] ?? '', 'base64url').includes('b'.repeat(16))).toBe(false);

  for (const [from, state] of [
    [tokens.largestSigned, stored],
    [session.save(), next],
  ] as const) {
    const resealed = (await resume(from, { cookies: keysOf(7, 8) })).save();
    expect(await exchange(await resume(resealed, { cookies: keysOf(8) }), '?')).toBe(state);
  }
});
