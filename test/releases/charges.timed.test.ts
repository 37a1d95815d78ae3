// Upgrades and rollbacks over TLS, against a bank that counts charges.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { builtRelease } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import { until } from '@rserpool/testkit/until';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { repeatsIn, startBank } from './bank/bank.ts';
import { Customer, firstToken, receiptsFor, send } from './bank/customer.ts';
import type { Habit } from './bank/customer.ts';
import { releasesWithKeys } from './keys/records.ts';
import { cleanUp, current, project } from './project.ts';
import { credentialsOf, environmentOf, Group, registrarPair } from './rolling.ts';
import type { Version } from './rolling.ts';
import { versions } from './versions.ts';

vi.setConfig({ testTimeout: 900_000 }); // only ends what hangs
afterEach(cleanUp);

const onLinux = describe.skipIf(lacks(missingLinux('signals')));
const habits = (['key', 'token', 'session', 'call'] as const).flatMap((by) =>
  (['pay', 'skipping', 'repeating'] as const).map((method): Habit => ({ by, method })),
);
const withCheckpoints: Habit[] = [
  ...habits,
  { by: 'token', method: 'checkpoints' },
  { by: 'session', method: 'checkpoints' },
];

async function securedPool(old: Version) {
  const as = await credentialsOf(old);
  const { registrars, asap } = await registrarPair(as('registrar').flags);
  await registrars.rollTo(old);
  const start = (version: Version, identity: string, ...args: readonly string[]): CliProcess =>
    new CliProcess(args, {
      program: join(project(version, 'bank'), `${identity}.mjs`),
      within: environmentOf(version, `RSERPOOL_REGISTRAR=${asap.join()}`, ...as(identity).variables),
    });
  return { registrars, start };
}

/** Nobody retries these streams, so only a move repeats one of their charges. */
const isOfPlainStream = (purpose: string): boolean => /^(call|session) (?!pay)/.test(purpose);

async function upgradeAndRollBack(release: Release, first: string): Promise<void> {
  const old = await builtRelease(release);
  // The server that stops next gets no more receipts, so it stops with charges in flight.
  let next: { leaving: CliProcess; held: string[] } | undefined;
  const bank = await startBank((purpose, shopPid) => {
    if (shopPid !== next?.leaving.pid) return sleep(40);
    next.held.push(purpose);
    return next.leaving.end();
  });
  const { registrars, start } = await securedPool(old);
  const ports = await freePorts(2);
  const servers = new Group(2, (version) => start(version, 'server', bank.url, 'payments', 'shop', 'carts'));
  const clients = new Group(2, (version, index) => start(version, 'client', String(ports[index])));
  for (const group of [servers, clients]) await group.rollTo(old);

  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const customers = (release === '1cb8fd47' ? habits : withCheckpoints).map(
    (habit) => new Customer(habit, ports),
  );
  const failures: unknown[] = [];
  const shopping = customers.map((customer) =>
    customer.shop(closing.signal).catch((error: unknown) => failures.push(error)),
  );
  const allHaveOrdered = async (): Promise<void> => {
    const goals = customers.map(({ orders }) => ({ orders, goal: orders.length + 2 }));
    await until(() => failures.length > 0 || goals.every(({ orders, goal }) => orders.length >= goal));
    if (failures.length > 0) throw failures[0];
  };
  const roll = (group: Group, version: Version): Promise<void> =>
    group.rollTo(version, async (leaving) => {
      await allHaveOrdered();
      if (group !== servers) return;
      const held: string[] = [];
      next = { leaving, held };
      await until(() => held.some(isOfPlainStream));
    });

  const groups = first === 'registrars' ? [registrars, servers, clients] : [clients, servers, registrars];
  const today = { ...current, compatibility: versions[release].compatibility };
  for (const group of groups) await roll(group, today);
  for (const group of groups.toReversed()) await roll(group, old);
  await allHaveOrdered();
  closing.abort();
  await Promise.all(shopping);

  expect([failures, bank.paidTwice()]).toEqual([[], []]);
  expect(
    repeatsIn(bank.requests).filter(isOfPlainStream).length,
    'moves during a charge',
  ).toBeGreaterThanOrEqual(4);
}

onLinux.each(releasesWithKeys)('a rolling upgrade from %s, and its rollback', (release) => {
  test.each(['registrars', 'clients'])('%s first: no call fails, and each item is paid once', (first) =>
    upgradeAndRollBack(release, first),
  );
});

onLinux('without the switch, a call that moves to a server of 0.2.0 during a charge', () => {
  test.each([
    ['SIGKILL', 'old'],
    ['SIGKILL', 'new'],
    ['SIGTERM', 'new'],
  ] as const)('never pays twice: %s, and %s servers of payments', async (signal, payments) => {
    const old = await builtRelease('1cb8fd47');
    let hasMoved = false;
    const isHeld = (purpose: string): boolean => /held at (\d)\/\1$/.test(purpose);
    const bank = await startBank((purpose) => until(() => hasMoved || !isHeld(purpose)));
    const { start } = await securedPool(old);
    const [port] = await freePorts(1);
    const leaving = start(current, 'server', bank.url, 'shop', 'carts');
    await start(payments === 'old' ? old : current, 'server', bank.url, 'payments').event('ready');
    await start(current, 'client', String(port)).event('ready');
    await leaving.event('ready');

    const outcomes = withCheckpoints.flatMap((habit) =>
      [0, 1, 2].map(async (item) => {
        const token = await firstToken(port, habit);
        const order = { ...habit, token, order: `${habit.by} ${habit.method} held at ${item}`, count: 4 };
        return { order, outcome: await send(port, order) };
      }),
    );
    await until(() => new Set(bank.requests.filter(isHeld)).size === outcomes.length);
    await start(old, 'server', bank.url, 'shop', 'carts').event('ready');
    leaving.kill(signal);
    await leaving.end();
    hasMoved = true;

    const moved = (await Promise.all(outcomes)).filter(({ outcome }) => outcome.code !== 'old-server');
    expect(bank.paidTwice()).toEqual([]);
    expect(moved).not.toEqual([]);
    for (const { order, outcome } of moved) expect(outcome.receipts ?? outcome).toEqual(receiptsFor(order));
  });
});
