// Runs the two kinds of rows. Each function throws if its row fails.
import assert from 'node:assert/strict';
import type { Observer } from './observer.ts';
import type { Clue, Fault, Routine } from './row.ts';
import type { Rule } from './rules.ts';
import type { Site } from './site.ts';
import { waitFor } from './wait.ts';

export async function judgeRoutine(row: Routine, site: Site, observer: Observer): Promise<void> {
  await row.operate(site, observer);
  await observer.traffic();
  await observer.catchUp();
  await waitForPendingAlerts(observer);
  assertNoOthersFired(observer, {});
  assert.deepEqual(observer.failures, [], 'the client has seen failures');
  const errors = [...(await observer.errors())].filter(([series]) => row.counts?.test(series) !== true);
  assert.deepEqual(errors, [], 'errors were counted');
}

export async function judgeFault(
  row: Fault,
  site: Site,
  observer: Observer,
  rules: readonly Rule[],
): Promise<void> {
  const allowed = { ...row.alerts, ...row.optionalAlerts };
  await row.cause(site);
  const causedAtMs = performance.now();
  await waitFor(() => {
    assertNoOthersFired(observer, allowed);
    return missingAlert(observer, row.alerts);
  });
  const seconds = Math.round((performance.now() - causedAtMs) / 1_000);
  console.log(`all alerts have fired after ${seconds} s`);
  assert.ok(seconds <= (row.withinSeconds ?? Infinity), 'the alerts came too late');
  for (const clue of row.clues) await assertClue(clue, site);
  await row.inspect?.(site, observer);
  await waitForPendingAlerts(observer);

  await row.remedy(site);
  const lingering = rules.filter(({ lingers }) => lingers).map(({ name }) => name);
  await waitForRecovery(observer, lingering);
  assertNoOthersFired(observer, allowed);
}

/** An alert that has not fired yet must do so or end, since the row would else stop too early to see it. */
async function waitForPendingAlerts(observer: Observer): Promise<void> {
  await waitFor(async () => {
    const pending = (await observer.alerts()).find(({ name }) => !observer.fired.has(name));
    return pending && `${pending.name} to fire or to end`;
  });
}

/** The fault has ended once the pools work, no error is counted from one scrape to the next, and only lingering alerts are left. */
async function waitForRecovery(observer: Observer, lingering: readonly string[]): Promise<void> {
  await observer.catchUp();
  await waitFor(async () => {
    const [errorsBefore, failuresBefore] = [await observer.errors(), observer.failures.length];
    await Promise.all([observer.traffic(), observer.catchUp()]);
    if (observer.failures.length > failuresBefore) return `an end of: ${String(observer.failures.at(-1))}`;
    const rising = [...(await observer.errors())].find(
      ([series, value]) => value !== errorsBefore.get(series),
    );
    return rising && `${rising[0]} to stop rising`;
  });
  await waitFor(async () => {
    const left = (await observer.alerts()).find(({ name }) => !lingering.includes(name));
    return left && `${left.name} to end`;
  });
}

function missingAlert({ fired }: Observer, expected: Fault['alerts']): string | undefined {
  for (const [name, patterns] of Object.entries(expected)) {
    const summaries = [...(fired.get(name) ?? [])];
    const missing = [patterns].flat().find((pattern) => !summaries.some((each) => pattern.test(each)));
    if (missing !== undefined) return `${name} with ${String(missing)}`;
  }
  return undefined;
}

function assertNoOthersFired({ fired }: Observer, expected: Fault['alerts']): void {
  for (const [name, summaries] of fired) {
    const patterns = [expected[name] ?? []].flat();
    const other = [...summaries].find((summary) => !patterns.some((pattern) => pattern.test(summary)));
    assert.ok(other === undefined, `${name} should not have fired: ${String(other)}`);
  }
}

async function assertClue({ source, search, shows }: Clue, site: Site): Promise<void> {
  const found = (await linesOf(source, site)).filter((line) => line.includes(search));
  assert.ok(
    found.some((line) => shows.test(site.withNames(line))),
    [`no line of ${source} with '${search}' shows ${String(shows)}`, ...found.slice(0, 5)].join('\n'),
  );
}

async function linesOf(source: string, site: Site): Promise<readonly string[]> {
  if (source === 'dump' || source === 'top') return (await site.operate(source)).split('\n');
  const hosts = source === 'registrars' ? site.hostsOf('registrar') : [site.host(source)];
  return hosts.flatMap(({ log }) => log);
}
