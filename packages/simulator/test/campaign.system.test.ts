import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Campaign, studyOf } from '../dist/index.js'; // a campaign hashes the built worker
import type { Experiment, Results, RunOptions } from '../src/index.ts';

const study = (name: string, delaysMs: string, ...set: string[]): Experiment =>
  studyOf(name, {}, { set, vary: [`lanDelayMs=${delaysMs}`] });

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-campaign-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** The order of rounds, runs (delay/seed) and results. Only the speed at a delay of 9 ms varies between seeds. */
async function eventsOf(experiments: Experiment[], options: RunOptions, stopAt?: string): Promise<string[]> {
  const events: string[] = [];
  const stop = new Error('interrupted');
  await new Campaign(experiments, {
    ...options,
    onResult: ({ experiment, points }) =>
      events.push(`${experiment.name} has ${points.map(({ runs }) => runs.length).join('+')}`),
    runner(tasks, onOutcome) {
      events.push('round');
      for (const [index, { scenario, seed }] of tasks.entries()) {
        const name = `${scenario.lanDelayMs}/${seed}`;
        if (name === stopAt) return Promise.reject(stop);
        events.push(name);
        const handlingSpeed = scenario.lanDelayMs === 9 ? seed % 2 : 0.5;
        const results = { handlingSpeed, offeredLoad: 0.6 + seed / 1_000, requests: 1_000 } as Results;
        onOutcome(index, { results, host: '', tookMs: 0 });
      }
      return Promise.resolve();
    },
  })
    .run()
    .catch((error: unknown) => expect(error).toBe(stop));
  return events;
}

test('each experiment is reported before the runs of the next, and shared runs are made once', async () => {
  const events = await eventsOf([study('a', '1,2'), study('b', '2,3')], { repetitions: 2 });
  expect(events).toEqual(['round', '1/1', '2/1', '1/2', '2/2', 'a has 2+2', '3/1', '3/2', 'b has 2+2']);
});

test('an experiment whose runs are stored is reported before any run', async () => {
  const options = { repetitions: 1, store: join(newFolder(), 'runs.jsonl') };
  await eventsOf([study('b', '2')], options);
  const events = await eventsOf([study('a', '1'), study('b', '2')], options);
  expect(events).toEqual(['b has 1', 'round', '1/1', 'a has 1']);
});

test('an experiment is not reported while its precision needs more runs', async () => {
  const events = await eventsOf([study('noisy', '9'), study('steady', '1')], { precision: 0.01 });
  expect(events.filter((event) => !event.includes('/'))).toEqual([
    'round',
    'steady has 3',
    'round',
    'noisy has 24',
  ]);
});

test('an experiment with a policy file is not reported before the policy is checked', async () => {
  const policy = join(newFolder(), 'mine.mjs');
  writeFileSync(policy, 'export default {};');
  const experiments = [study('own', '1', `policy=${policy}`), study('b', '2'), study('c', '3')];
  expect(await eventsOf(experiments, { repetitions: 1 }, '3/1')).toEqual(['round', '1/1', '2/1', 'b has 1']);
});

test('a campaign rejects an unknown option', () => {
  expect(() => new Campaign([], { repetition: 3 } as object)).toThrow("there is no option 'repetition'");
});
