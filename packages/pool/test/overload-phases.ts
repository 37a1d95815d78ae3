import { expect } from 'vitest';
import type { Session } from '../src/index.ts';
import { countOf, pass, queriesPerSecond } from './overload-model.ts';
import type { ModelPool, Outcome } from './overload-model.ts';

export const timeoutMs = 2_000;
const overloadSeconds = 6;

type Ask = Parameters<ModelPool['offer']>[2];

export function sessionAt(sessions: readonly Session[], index: number): Session {
  const session = sessions[index % sessions.length];
  if (session === undefined) throw new Error('no session');
  return session;
}

export function inTurn(sessions: readonly Session[]): Ask {
  return (text, index) => sessionAt(sessions, index).request(text, { timeoutMs });
}

/** Three times the capacity, and then half of it. */
export async function overload(pool: ModelPool, ask: Ask): Promise<{ during: Outcome[]; after: Outcome[] }> {
  await pool.offer(3 * queriesPerSecond, 4, ask);
  const during = await pool.offer(3 * queriesPerSecond, overloadSeconds, ask);
  await pool.offer(queriesPerSecond / 2, 4, ask);
  const after = await pool.offer(queriesPerSecond / 2, 1, ask);
  await pass(timeoutMs);
  return { during, after };
}

export function expectGoodputAndRecovery({ during, after }: { during: Outcome[]; after: Outcome[] }): void {
  expect(countOf(during, 'ok')).toBeGreaterThan(0.8 * queriesPerSecond * overloadSeconds);
  expect(countOf(after, 'ok')).toBe(after.length);
}
