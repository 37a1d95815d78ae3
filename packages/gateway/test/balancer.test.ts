import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Balancer } from '../src/engines/balancer.ts';
import { balancerOf, server } from './servers.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function shares(balancer: Balancer, count: number, between?: () => void): Record<number, number> {
  const counts: Record<number, number> = {};
  for (let index = 0; index < count; index++) {
    const port = balancer.select()?.port ?? 0;
    counts[port] = (counts[port] ?? 0) + 1;
    between?.();
  }
  return counts;
}

test.each([
  [[server(1), server(2)], { 1: 20, 2: 20 }],
  [[1, 3].map((weight) => server(weight, { name: 'weighted-round-robin', weight })), { 1: 10, 3: 30 }],
  [[0.5, 0.2, 0.2].map((load, index) => server(index + 1, { name: 'least-used', load })), { 2: 20, 3: 20 }],
])('the policy holds although a list comes between any two clients (%#)', (servers, expected) => {
  const balancer = balancerOf(servers);
  expect(shares(balancer, 40, () => balancer.update(servers))).toEqual(expected);
});

test("a failed server's clients are spread evenly, and it gets another chance", () => {
  const balancer = balancerOf([server(1), server(2), server(3)]);
  balancer.failed(server(1));
  expect(shares(balancer, 6)).toEqual({ 2: 3, 3: 3 });
  vi.advanceTimersByTime(1_010);
  expect(shares(balancer, 6)).toEqual({ 1: 2, 2: 2, 3: 2 });
});

test('when all have failed, the primary is still tried before the standby', () => {
  const servers = [1, 2].map((priority) => server(priority, { name: 'priority', priority }));
  const balancer = balancerOf(servers);
  for (const each of servers) balancer.failed(each);
  expect(shares(balancer, 4)).toEqual({ 2: 4 });
  expect(balancer.select(new Set([server(2).address]))?.port).toBe(1);
});

test('connections are cut after the drain time, unless their server is back under any identifier', () => {
  const balancer = balancerOf([server(1), server(2)]);
  const cut: number[] = [];
  for (const port of [1, 2]) balancer.attach(server(port), () => cut.push(port));
  balancer.update([]);
  expect(balancer.select()).toBeUndefined();
  vi.advanceTimersByTime(29_000);
  balancer.update([{ ...server(2), elementId: 77 }]);
  expect(cut).toEqual([]);
  vi.advanceTimersByTime(60_000);
  expect(cut).toEqual([1]);
});

test('unconfirmed servers are the last resort, and keep their connections', () => {
  const balancer = balancerOf([server(1), server(2)]);
  const cut = vi.fn();
  balancer.attach(server(1), cut);
  balancer.update([], [server(1), server(2)]);
  expect(shares(balancer, 4)).toEqual({ 1: 2, 2: 2 });
  balancer.update([server(2)], [server(1)]);
  expect(shares(balancer, 4)).toEqual({ 2: 4 });
  expect(balancer.servers).toEqual([server(2)]);
  vi.advanceTimersByTime(60_000);
  expect(balancer.select(new Set([server(2).address]))?.port).toBe(1);
  expect(cut).not.toHaveBeenCalled();
});

test('a server that a full list has no room for keeps its connections', () => {
  const servers = Array.from({ length: 129 }, (_, index) => server(index + 1));
  const balancer = balancerOf(servers.slice(0, 128));
  const cut = vi.fn();
  balancer.attach(server(1), cut);
  balancer.update(servers.slice(1));
  vi.advanceTimersByTime(60_000);
  expect(cut).not.toHaveBeenCalled();
});

test('a pool can come back with another policy', () => {
  const balancer = balancerOf([server(1), server(2)]);
  balancer.update([1, 2].map((priority) => server(priority, { name: 'priority', priority })));
  expect(shares(balancer, 4)).toEqual({ 2: 4 });
});
