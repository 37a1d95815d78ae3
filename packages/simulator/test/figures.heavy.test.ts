import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  changeExperiment,
  doubtOf,
  drawFigure,
  estimate,
  estimateOf,
  experiments,
  loadStudy,
  pointsOf,
  readTable,
  reportPage,
  studyOf,
  summaryOf,
  writeTable,
} from '../src/index.ts';
import type { Experiment, Parameter, Point, Results } from '../src/index.ts';
import { resultOf } from '../src/experiment-result.ts';

const run: Results = {
  utilization: 0.6,
  handlingSpeed: 0.5,
  offeredLoad: 0.6,
  workOverhead: 1,
  handlingTimeMs: 2_000,
  startupDelayMs: 40,
  failoversPerRequest: 0,
  requests: 100,
};

function figure(name: string): Experiment {
  const found = experiments.find((experiment) => experiment.name === name);
  if (found === undefined) throw new Error(`no figure ${name}`);
  return found;
}

function resultFrom(experiment: Experiment, runsAt: (point: Point) => Partial<Results>[]) {
  return resultOf(
    experiment,
    pointsOf(experiment).map((point) => runsAt(point).map((each) => ({ ...run, requests: 2_000, ...each }))),
  );
}

test('experiments have names of their own', () => {
  expect(new Set(experiments.map(({ name }) => name)).size).toBe(experiments.length);
});

test.each(
  experiments
    .filter(({ statements }) => statements.length > 0)
    .map((experiment) => [experiment.name, experiment] as const),
)(
  '%s: statements are about points that exist, and do not hold if nothing has an effect; the table is read as it was written',
  (_name, experiment) => {
    const result = resultOf(
      experiment,
      pointsOf(experiment).map((_, index) => [run, { ...run, requests: index }]),
    );
    expect(result.statements.some(({ verdict }) => verdict === 'false')).toBe(true);
    const nothing = Object.fromEntries(Object.keys(run).map((name) => [name, NaN]));
    const { statements } = resultFrom(experiment, () => [nothing, nothing]);
    expect(statements.filter(({ verdict }) => verdict !== 'undecided')).toEqual([]);
    expect(readTable(experiment, writeTable(result, ['made by hand']))).toEqual(result);
    expect(() => readTable(experiment, '')).toThrow(`expected a table of ${experiment.name}`);
  },
);

test('the report has every figure and needs no other host', async () => {
  const [experiment] = experiments;
  if (experiment === undefined) throw new Error('there are no experiments');
  const result = resultOf(
    experiment,
    pointsOf(experiment).map(() => [run]),
  );
  const svg = await drawFigure(result);
  const page = reportPage([{ result, svg, table: writeTable(result, ['made by <hand>']) }]);
  expect(page).toContain(svg);
  expect(page).toContain('made by &lt;hand>');
  expect(page.replaceAll('http://www.w3.org/', '')).not.toMatch(/https?:|src=|@import/);
});

test.each([
  ['true', [0.4]],
  ['false', [0.79]],
  ['undecided', [0.61]],
  ['true', [0.4, 0.41, 0.42]],
  ['false', [0.65, 0.66, 0.65]],
  ['undecided', [0.4, 0.7, 0.6]],
])('"least used is the fastest" is %s if it has 60 % and round robin %j', (verdict, roundRobin) => {
  const { statements } = resultFrom(figure('session-monitoring'), ({ place: [policy] }) =>
    roundRobin.map((speed) => ({
      handlingSpeed: { 'least-used': 0.6, random: 0.2 }[String(policy)] ?? speed,
    })),
  );
  expect(statements.find(({ text }) => text.includes('fastest policy'))?.verdict).toBe(verdict);
});

test('an explanation is given only for the published scenario, and for results that it describes', () => {
  const isExplained = (experiment: Experiment, withPenaltyMs: number): boolean => {
    const { statements } = resultFrom(experiment, ({ place: [penalty] }) =>
      [0, 1].map((more) => ({ handlingTimeMs: more + (penalty === 0 ? 1_500 : withPenaltyMs) })),
    );
    expect(statements[1]?.verdict).toBe('false');
    return statements[1]?.explanation !== undefined;
  };
  const planetLab = figure('planetlab');
  expect(isExplained(planetLab, 1_200)).toBe(true);
  expect(isExplained(planetLab, 1_480)).toBe(false);
  expect(isExplained(changeExperiment(planetLab, { set: ['lanDelayMs=11'], vary: [] }), 1_200)).toBe(false);
});

test('"a failure costs about half" is false if failures cost nothing', () => {
  const { statements } = resultFrom(figure('cookies-per-request'), () => [{}, {}]);
  expect(statements[1]).toMatchObject({
    text: expect.stringContaining('about half') as unknown,
    verdict: 'false',
  });
});

test('a difference has the paired t interval, however much the seeds differ', () => {
  const speeds = { random: [0.1, 0.5, 0.9, 0.3], 'round-robin': [0.12, 0.53, 0.91, 0.34] };
  const study = studyOf('study', { vary: { policy: ['random', 'round-robin'] } });
  const result = resultFrom(study, ({ place: [policy] }) =>
    speeds[policy as keyof typeof speeds].map((handlingSpeed) => ({ handlingSpeed })),
  );
  const { mean = NaN, halfWidth = NaN } = summaryOf(result).points[1]?.differences?.speed ?? {};
  expect(mean).toBeCloseTo(2.5);
  expect(halfWidth).toBeCloseTo(estimate([2, 3, 1, 4]).halfWidth);
});

test('all points of a figure have one estimator, even if some have fewer runs', () => {
  const study = studyOf('study', { vary: { lanDelayMs: [5, 6] } });
  const { points } = resultFrom(study, ({ place }) =>
    Array.from({ length: Number(place.at(-1)) }, (_, seed) => ({
      offeredLoad: 0.6 + seed / 100,
      handlingSpeed: 0.5 - seed / 100,
    })),
  );
  expect(points.map((point) => estimateOf('speed', point).mean.toFixed(1))).toEqual(['48.0', '47.5']);
});

test.each([
  [{ requests: 2_000, queueGrowth: 10 }, undefined],
  [{ requests: 2_000, queueGrowth: 200 }, 'not steady'],
  [{ requests: 2_000, failedRequests: 1 }, 'requests gave up'],
  [{ requests: 40 }, 'few requests'],
  [{ requests: 0 }, 'no request completed'],
])('a point with %j is doubted: %s', (results, doubt) => {
  expect(doubtOf({ place: [], scenario: {}, runs: [{ ...run, ...results }] })).toBe(doubt);
});

test('eight curves have eight markers, and text of users stays text', async () => {
  const study = studyOf('<b>', {
    vary: { lanDelayMs: [1, 2, 3, 4, 5, 6, 7, 8], wanDelayMs: [1, 2] },
    measures: ['speed'],
    title: '<i>',
  });
  const result = resultFrom(study, () => [{}]);
  const svg = await drawFigure(result);
  const symbols = [...svg.matchAll(/role-legend-symbol[^>]*><path[^>]* d="([^"]*)"/g)];
  expect(new Set(symbols.map(([, shape]) => shape)).size).toBe(8);
  expect(reportPage([{ result, svg, table: '' }])).not.toMatch(/<i>|"#?<b>/);
});

test('plots and reports say LU and LU-DPF, while tables and JSON keep the values 0 and 1', async () => {
  const result = resultFrom(figure('planetlab'), () => [{}]);
  const svg = await drawFigure(result);
  const legend = [...svg.matchAll(/role-legend-label[^>]*><text[^>]*>([^<]*)</g)].map(([, label]) => label);
  expect(legend).toEqual(['LU', 'LU-DPF']);
  expect(reportPage([{ result, svg: '', table: '' }])).toContain('<tr><th>LU-DPF<td>');
  expect(writeTable(result, [])).toContain('\n1\tnormal\t1\t');
  expect(summaryOf(result).points[0]?.at).toEqual({ penalty: 0, phase: 'normal' });
});

test('a plot has its own title, if the experiment gives one', async () => {
  const study = studyOf('study', { vary: { lanDelayMs: [1, 2] }, measures: ['speed'] });
  const titles = { title: 'Terminal heading', plotTitle: 'Plot heading' };
  const svg = await drawFigure(resultFrom({ ...study, ...titles }, () => [{}]));
  expect([svg.includes('Plot heading'), svg.includes('Terminal heading')]).toEqual([true, false]);
});

test('levels with the same label stay apart in plots and reports', async () => {
  const study = studyOf('study', { vary: { lanDelayMs: [1, 2], wanDelayMs: [3, 4] }, measures: ['speed'] });
  const labelled = (parameter: Parameter, label: string) => ({
    ...parameter,
    levels: parameter.levels.map((level) => ({ ...level, label })),
  });
  const result = resultFrom(
    { ...study, curves: [labelled(study.curves[0], 'LAN')], x: labelled(study.x, 'WAN') },
    () => [{}],
  );
  const svg = await drawFigure(result);
  const legend = [...svg.matchAll(/role-legend-label[^>]*><text[^>]*>([^<]*)</g)].map(([, label]) => label);
  expect(legend).toEqual(['LAN (1)', 'LAN (2)']);
  expect(new Set(placesIn(svg, 'symbol').map(({ x }) => x)).size).toBe(2);
  expect(reportPage([{ result, svg: '', table: '' }])).toContain('<th>WAN (3)<th>WAN (4)<tr><th>LAN (1)<td>');
});

test('labels on a numeric x-axis do not move the points', async () => {
  const study = studyOf('study', { vary: { wanDelayMs: [20, 40, 80] }, measures: ['speed'] });
  const levels = study.x.levels.map((level) =>
    level.value === 20 ? { ...level, label: `"near" \\ ']` } : level,
  );
  const plain = await drawFigure(resultFrom(study, () => [{}]));
  const labelled = await drawFigure(resultFrom({ ...study, x: { ...study.x, levels } }, () => [{}]));
  expect(placesIn(labelled, 'symbol')).toEqual(placesIn(plain, 'symbol'));
  const [, ticks = ''] = /role-axis-label[^>]*>(.*?)<\/g>/.exec(labelled) ?? [];
  expect([...ticks.matchAll(/>([^<]+)</g)].map(([, text]) => text)).toEqual([`"near" \\ ']`, '40', '80']);
});

test("an experiment's file keeps its labels, also with --vary", async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-labels-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'mine.mjs');
  writeFileSync(
    path,
    `const level = (name, value, label) => ({ value, label, change: () => ({ [name]: value }) });
    export default {
      name: 'mine', title: 'Mine', scenario: {}, panels: [{ measure: 'speed', range: [0, 100] }],
      curves: [{ name: 'policy', title: 'policy', levels: [level('policy', 'least-used', 'LU')] }],
      x: { name: 'lanDelayMs', title: 'delay', levels: [level('lanDelayMs', 1, 'near')] },
    };`,
  );
  const { curves, x } = await loadStudy(path, { set: [], vary: ['policy=random,least-used'] });
  expect([...curves[0].levels, ...x.levels].map(({ label }) => label)).toEqual([undefined, 'LU', 'near']);
});

test('colours and dashes have a legend each, even with the same labels', async () => {
  const svg = await drawFigure(resultFrom(figure('short-and-long'), () => [{}]));
  const titles = [...svg.matchAll(/role-legend-title[^>]*><text[^>]*>([^<]*)</g)].map(([, title]) => title);
  expect(titles).toEqual(['endpoint keep-alive interval (s)', 'session keep-alive interval (s)']);
});

/** Where the marks of a kind are, in pixels of a panel of 360 × 300. */
function placesIn(svg: string, kind: 'rule' | 'symbol') {
  const [, marks = ''] = new RegExp(`mark-${kind} role-mark[^>]*>(.*?)</g>`).exec(svg) ?? [];
  return Array.from(marks.matchAll(/translate\((.+?),(.+?)\)"(?: x2="0" y2="(.+?)")?/g), ([, x, y, dy]) => ({
    x: Number(x),
    ends: [Number(y), Number(y) + Number(dy ?? 0)],
  }));
}

test('a plot shows whole intervals, and spreads values of several magnitudes', async () => {
  const plotOf = (staleCacheMs: number[]) => {
    const study = studyOf('study', { vary: { staleCacheMs }, measures: ['speed'] });
    return drawFigure(resultFrom(study, () => [{ handlingSpeed: 0.1 }, { handlingSpeed: 0.3 }]));
  };
  const svg = await plotOf([0, 100, 1_000, 10_000]);
  const ends = placesIn(svg, 'rule').flatMap((bar) => bar.ends);
  expect(ends).toHaveLength(8);
  expect(ends.filter((y) => !(y >= 0 && y <= 300))).toEqual([]);
  expect(placesIn(svg, 'symbol').map(({ x }) => Math.round(x / 120))).toEqual([0, 1, 2, 3]);
  expect(svg).toContain('logarithmic');
  expect(await plotOf([0, 100, 200, 1_000])).not.toContain('logarithmic');
});

const oldTable = readFileSync(
  new URL('../../../test/releases/6cb51ea1/files/planetlab.tsv', import.meta.url),
  'utf8',
);

test('a table of 6cb51ea1 opens whole, also as Windows saves it', () => {
  const { points } = readTable(figure('planetlab'), oldTable);
  expect(points.map(({ runs }) => runs.length)).toEqual(Array(8).fill(2));
  expect(points[0]?.runs[1]).toMatchObject({ handlingTimeMs: 1621.2397960841822, requests: 773 });
  expect(readTable(figure('planetlab'), `\uFEFF${oldTable.replaceAll('\n', '\r\n')}`).points).toEqual(points);
  expect(readTable(figure('planetlab'), oldTable.replaceAll('\n', '\r')).points).toEqual(points);
});

test('a table from before the curves with commits opens with its three curves', () => {
  const experiment = figure('failover-mechanisms');
  const whole = resultFrom(experiment, () => [{}, {}]);
  const { points } = readTable(experiment, writeTable(whole, []).replaceAll(/^\w+ checkpoint.*\n/gm, ''));
  expect(points).toHaveLength(15);
  expect(points).toEqual(whole.points.slice(0, 15));
});

test.each([
  ['numbers in the row of 0, normal', oldTable.replace('0.42326', '0,42326')],
  ['only its own points, got 0, abnormal', oldTable.replace('\tnormal', '\tabnormal')],
  ['once each at 0, normal', oldTable.replace('normal\t2', 'normal\t1')],
  ['all its points', oldTable.replaceAll(/^1\tbackup.*\n/gm, '')],
])('a damaged table is refused: %s', (text, table) => {
  expect(() => readTable(figure('planetlab'), table)).toThrow(text);
});
