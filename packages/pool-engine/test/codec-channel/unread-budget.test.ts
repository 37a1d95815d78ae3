import { beforeEach, expect, it } from 'vitest';
import { UnreadBudget } from '@rserpool/pool-engine';
import type { Association } from '@rserpool/pool-engine';
import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';

let clock: VirtualClock;
let budget: UnreadBudget;
let aborted: string[];

beforeEach(() => {
  clock = new VirtualClock(1);
  budget = new UnreadBudget(new VirtualHost(clock, 'server'), {
    maxUnreadBytes: 1_000,
    unreadTimeoutMs: 10_000,
  });
  aborted = [];
});

/** An association to a peer that reads when the test says so. */
class Peer {
  readonly #name: string;
  readonly #association: Association;
  unreadBytes = 0;

  constructor(name: string) {
    this.#name = name;
    const remote = { protocol: 'sctp', port: 1, use: 'data', addresses: [name] } as const;
    const nothing = (): void => undefined;
    const unread = (): number => this.unreadBytes;
    this.#association = {
      remote,
      local: remote,
      get unreadBytes() {
        return unread();
      },
      send: () => true,
      roundTripTimeMs: () => undefined,
      pause: nothing,
      resume: nothing,
      close: nothing,
      abort: () => void aborted.push(this.#name),
    };
  }

  sendTo(sizeBytes: number): void {
    this.unreadBytes += sizeBytes;
    budget.sent(this.#association, sizeBytes);
  }
}

it('over the budget the peers that are furthest behind go, until three quarters are left', () => {
  const [little, much, most] = [new Peer('little'), new Peer('much'), new Peer('most')];
  little.sendTo(100);
  much.sendTo(400);
  most.sendTo(500);
  expect(aborted).toEqual([]);
  little.sendTo(1);
  expect(aborted).toEqual(['most']);
});

it('a peer that reads may have much on its way: who has not read for long goes first', () => {
  const [busy, deaf] = [new Peer('busy'), new Peer('deaf')];
  deaf.sendTo(300);
  for (let second = 0; second < 5; second += 1) {
    busy.sendTo(650);
    clock.runFor(1_000);
    busy.unreadBytes = 0;
  }
  busy.sendTo(701);
  expect(aborted).toEqual(['deaf']);
});

it('a peer that does not catch up within the time is aborted, even if it reads a little', () => {
  const [slow, quick] = [new Peer('slow'), new Peer('quick')];
  slow.sendTo(100);
  for (let second = 0; second < 20; second += 1) {
    quick.sendTo(50);
    slow.unreadBytes -= 1;
    clock.runFor(1_000);
    quick.unreadBytes = 0;
  }
  expect(aborted).toEqual(['slow']);
});
