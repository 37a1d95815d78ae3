// Upgrades and rollbacks over TLS, against a bank that counts charges.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@rserpool/testkit';
import { CliProcess } from '@rserpool/testkit/cli-process';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { repeatsIn, startBank } from './bank/bank.ts';
import { Customer } from './bank/customer.ts';
import type { Habit } from './bank/customer.ts';
import { cleanUp, project } from './project.ts';
import { credentialsOf, Group, registrarPair, released, today } from './rolling.ts';
import type { Version } from './rolling.ts';

vi.setConfig({ testTimeout: 900_000 }); // only ends what hangs
afterEach(cleanUp);

const onLinux = describe.skipIf(lacks(missingLinux('signals')));
const habits: Habit[] = [
  ...(['key', 'token', 'session'] as const).flatMap((by) =>
    (['pay', 'stepping', 'repeating'] as const).map((method) => ({ by, method })),
  ),
  // Steps need a session or a key.
  { by: 'call', method: 'repeating' },
];

async function securedPool() {
  const as = await credentialsOf(released);
  const { registrars, asap } = await registrarPair(as('registrar').flags);
  await registrars.rollTo(released);
  const start = (version: Version, identity: string, ...args: readonly string[]): CliProcess =>
    new CliProcess(args, {
      program: join(project(version, 'bank'), `${identity}.mjs`),
      within: ['env', `RSERPOOL_REGISTRAR=${asap.join()}`, ...as(identity).variables],
    });
  return { registrars, start };
}

/** Nobody retries these streams, so only a move repeats one of their charges. */
const isOfPlainStream = (purpose: string): boolean => /^(call|session) (?!pay)/.test(purpose);

async function upgradeAndRollBack(first: string): Promise<void> {
  // The server that stops next gets no more receipts, so it stops with charges in flight.
  let next: { leaving: CliProcess; held: string[] } | undefined;
  const bank = await startBank((purpose, shopPid) => {
    if (shopPid !== next?.leaving.pid) return sleep(40);
    next.held.push(purpose);
    return next.leaving.end();
  });
  const { registrars, start } = await securedPool();
  const ports = await freePorts(2);
  const servers = new Group(2, (version) => start(version, 'server', bank.url, 'payments', 'shop', 'carts'));
  const clients = new Group(2, (version, index) => start(version, 'client', String(ports[index])));
  for (const group of [servers, clients]) await group.rollTo(released);

  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const customers = habits.map((habit) => new Customer(habit, ports));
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
  for (const group of groups) await roll(group, today);
  for (const group of groups.toReversed()) await roll(group, released);
  await allHaveOrdered();
  closing.abort();
  await Promise.all(shopping);

  expect([failures, bank.paidTwice()]).toEqual([[], []]);
  expect(
    repeatsIn(bank.requests).filter(isOfPlainStream).length,
    'moves during a charge',
  ).toBeGreaterThanOrEqual(4);
}

onLinux('a rolling upgrade, and its rollback', () => {
  test.each(['registrars', 'clients'])(
    '%s first: no call fails, and each item is paid once',
    upgradeAndRollBack,
  );
});
