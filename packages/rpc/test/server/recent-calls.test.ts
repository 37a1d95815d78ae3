import { expect, onTestFinished, test, vi } from 'vitest';
import { RecentCalls } from '../../src/server/recent-calls.ts';

test('a server tells its errors and latency when they change, and forgets them after an idle minute', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const recent = new RecentCalls();
  const told: object[] = [];
  recent.report((figures) => told.push(figures), new AbortController().signal);
  const newsAfter = (ms: number, ...calls: Parameters<RecentCalls['onOutcome']>[]): object[] => {
    for (const call of calls) recent.onOutcome(...call);
    vi.advanceTimersByTime(ms);
    return told.splice(0);
  };
  expect(newsAfter(100_000)).toEqual([]);
  expect(newsAfter(5_000, ['ok', 10], ['ok', 30], ['declined', undefined])).toEqual([
    { errorPercent: 0, latencyMs: 20 },
  ]);
  expect(newsAfter(5_000, ['ok', 22])).toEqual([]);
  expect(newsAfter(60_000, ['failed', undefined], ['moved', undefined])).toEqual([{ errorPercent: 100 }]);
  expect(newsAfter(5_000)).toEqual([{}]);
});
