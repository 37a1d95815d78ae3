import type { TopLevelSpec } from 'vega-lite';
import { labelOf, labelsOf } from './experiment.ts';
import type { Experiment, Panel, Parameter } from './experiment.ts';
import { doubtOf } from './experiment-result.ts';
import type { ExperimentResult } from './experiment-result.ts';
import { captionOf } from './measures.ts';
import { estimateOf } from './readings.ts';
import type { PointResult } from './readings.ts';

/** The first four go from dark to light, so that they differ in grey, too. More curves than these become a heat map. */
export const colours = [
  '#14213d',
  '#c8553d',
  '#e89a3c',
  '#6bb5cf',
  '#2a7f62',
  '#8e5aa8',
  '#8a8a8a',
  '#d870ad',
];
const shapes = [
  'circle',
  'square',
  'triangle-up',
  'diamond',
  'triangle-down',
  'cross',
  'triangle-right',
  'triangle-left',
];

/** Vega-Lite merges two legends that have the same labels, so those of the dashes end with an invisible space. */
const dashSuffix = ' ';

function dashOf(index: number): number[] {
  if (index === 0) return [1, 0];
  return index === 2
    ? [2, 3]
    : [6, 3, ...Array.from({ length: Math.max(0, index - 2) }, () => [1, 3]).flat()];
}

/** The figure as SVG: a panel for each measure, with the paper's axes and 95 % confidence intervals. */
export function drawFigure({ experiment, points }: ExperimentResult): Promise<string> {
  const { title, plotTitle = title, panels, facets = [] } = experiment;
  const groups = new Map<string, PointResult[]>();
  for (const point of points) {
    const labels = labelsOf(experiment, point.place);
    const name = facets.map((facet, index) => `${facet.title}: ${labels[index]}`).join(', ');
    groups.set(name, [...(groups.get(name) ?? []), point]);
  }
  const draw = isHeatMap(experiment) ? drawHeatMap : drawCurves;
  const columns = panels.length > 1 ? Math.min(panels.length, 4) : 3;
  const concat = [...groups].flatMap(([name, some]) =>
    panels.map((panel) => ({ panel, name, rows: some.map((point) => rowOf(experiment, point, panel)) })),
  );
  return drawSvg({
    title: { text: plotTitle, subtitle: notesOf(experiment, points), anchor: 'start', offset: 12 },
    background: 'white',
    columns,
    concat: concat.map(({ panel, name, rows }, index) => {
      const drawn = concat
        .flatMap((each) => (each.panel === panel ? each.rows : []))
        .flatMap(({ mean, low, high }) => (isHeatMap(experiment) ? [mean] : [low, high]));
      const extent = [...panel.range, ...drawn].filter(Number.isFinite);
      const domain = [Math.min(...extent), Math.max(...extent)];
      const spec = draw(experiment, panel, rows, { domain, isFirstColumn: index % columns === 0 });
      return name === '' ? spec : { ...spec, title: { text: name, fontSize: 11 } };
    }),
    resolve: {
      scale: {
        color: isHeatMap(experiment) ? 'independent' : 'shared',
        shape: 'shared',
        strokeDash: 'shared',
      },
    },
    config: {
      aria: false,
      font: 'sans-serif',
      legend: { symbolStrokeWidth: 2, symbolSize: 200, symbolOpacity: 1, titleLimit: 300, labelLimit: 300 },
    },
  });
}

/** What to tell somebody who lacks the packages that draw. */
export const plotsNeed = 'plots need two more packages: npm install vega@6 vega-lite@6';

/** Whether {@link drawSvg} has failed for want of its packages. */
export function isMissingPackage(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ERR_MODULE_NOT_FOUND';
}

/** They are large, and nothing else needs them, so the npm package comes without them. */
async function loadVega() {
  try {
    return { vega: await import('vega'), vegaLite: await import('vega-lite') };
  } catch (cause) {
    if (!isMissingPackage(cause)) throw cause;
    throw Object.assign(new Error(plotsNeed, { cause }), { code: 'ERR_MODULE_NOT_FOUND' });
  }
}

/**
 * @param spec of vega-lite
 * @throws an error with the code `ERR_MODULE_NOT_FOUND` unless vega and vega-lite are installed
 */
export async function drawSvg(spec: TopLevelSpec): Promise<string> {
  const { vega, vegaLite } = await loadVega();
  const view = new vega.View(vega.parse(vegaLite.compile(spec).spec), { renderer: 'none' });
  try {
    const svg = await view.toSVG();
    // Fewer digits of coordinates make it half as long.
    return svg.replace(/<[^>]*>/g, (tag) =>
      tag.replace(/\d+\.\d\d+/g, (long) => `${Math.round(Number(long) * 10) / 10}`),
    );
  } finally {
    view.finalize();
  }
}

function isHeatMap({ curves }: Experiment): boolean {
  return curves[0].levels.length > colours.length;
}

function failureNotes(all: readonly PointResult[]): string[] {
  const places = all.flatMap(({ place, failure }) => (failure === undefined ? [] : place.join(', ')));
  if (places.length === 0) return [];
  return [
    `FAILED, without numbers: ${places.slice(0, 3).join('; ')}${places.length > 3 ? `; ${places.length} points in all` : ''}`,
  ];
}

function notesOf(experiment: Experiment, all: readonly PointResult[]): string[] {
  const points = all.filter(({ failure }) => failure === undefined);
  if (points.length === 0) return [experiment.figure, ...failureNotes(all)];
  const { figure, changes = [], panels } = experiment;
  const counts = points.map(({ runs }) => runs.length);
  const [fewest, most] = [Math.min(...counts), Math.max(...counts)];
  const doubts = [...new Set(points.flatMap((point) => doubtOf(point) ?? []))];
  const isMap = isHeatMap(experiment);
  const notes = [
    most === 1 ? 'Single runs' : `Means of ${fewest === most ? most : `${fewest} to ${most}`} runs`,
  ];
  if (isMap) notes.push(panels.map(({ measure }) => captionOf(measure)).join(' | '));
  else if (most > 1) notes.push('bars: 95 % intervals');
  if (doubts.length > 0) notes.push(`${isMap ? 'in brackets' : 'hollow markers'}: ${doubts.join(', or ')}`);
  if (panels.some(({ published }) => published !== undefined)) notes.push("dotted: the paper's numbers");
  return [
    changes.length === 0 ? figure : `${figure}; changed: ${changes.join(', ')}`,
    notes.join('; '),
    ...failureNotes(all),
  ];
}

type PanelSpec = Extract<Extract<TopLevelSpec, { concat: unknown }>['concat'][number], { layer: unknown }>;

type Row = ReturnType<typeof rowOf>;

function rowOf(experiment: Experiment, point: PointResult, { measure, published }: Panel) {
  const { mean, halfWidth } = estimateOf(measure, point);
  const margin = Number.isFinite(halfWidth) ? halfWidth : 0; // a single run has no interval
  const [first, second] = labelsOf(experiment, point.place).slice(experiment.facets?.length ?? 0, -1);
  const isDoubtful = doubtOf(point) !== undefined;
  return {
    first,
    second: second === undefined ? undefined : second + dashSuffix,
    x: point.place.at(-1),
    mean,
    low: mean - margin,
    high: mean + margin,
    isDoubtful,
    paper: published?.(point.place),
  };
}

interface Frame {
  readonly domain: number[];
  readonly isFirstColumn: boolean;
}

function xAxisOf(experiment: Experiment, rows: readonly Row[]) {
  const xs = rows.map((row) => row.x);
  const isNumeric = new Set(xs).size > 1 && xs.every((value) => Number.isFinite(value));
  const values = [...new Set(xs)];
  const isCrowded = values.map((value) => labelOf(experiment.x, value)).join('').length > 55;
  const isPublished = experiment.statements.length > 0; // it keeps the paper's axis
  const logarithmic = isNumeric && !isPublished ? logarithmicAxisOf(xs.map(Number)) : undefined;
  const ticks = isNumeric ? labelledTicksOf(experiment.x, xs.map(Number)) : undefined;
  return {
    field: 'x',
    type: isNumeric ? 'quantitative' : 'ordinal',
    title: logarithmic === undefined ? experiment.x.title : `${experiment.x.title}, logarithmic`,
    sort: null,
    axis: { labelAngle: isNumeric || !isCrowded ? 0 : -30 },
    ...(isNumeric && { scale: { zero: Math.min(...xs.map(Number)) < 50 } }),
    ...logarithmic,
    ...ticks,
  } as const;
}

/** On a numeric axis, labels change the text of the ticks, but not their places. */
function labelledTicksOf(parameter: Parameter, xs: readonly number[]) {
  if (parameter.levels.every(({ label }) => label === undefined)) return undefined;
  const values = [...new Set(xs)];
  const labels = values.map((value) => labelOf(parameter, value));
  const labelExpr = `${JSON.stringify(labels)}[indexof(${JSON.stringify(values)}, datum.value)]`;
  return { axis: { values, labelExpr, labelOverlap: 'greedy', labelFlush: false } } as const;
}

/** An axis with a tick at each value, if the values crowd on a linear axis and spread at least twice as well on this one. */
function logarithmicAxisOf(xs: readonly number[]) {
  const values = [...new Set(xs)].sort((one, other) => one - other);
  const [lowest = 0, second = 0] = values;
  // "symlog" is log(1 + x / constant), and so has a place for 0: about a power of ten left of the next value.
  const constant = (lowest === 0 ? second : lowest) / 9;
  const linearGap = narrowestGap(values);
  const logarithmicGap = narrowestGap(values.map((value) => Math.log1p(value / constant)));
  if (lowest < 0 || linearGap > 0.05 || logarithmicGap < 2 * linearGap) return undefined;
  return {
    scale: { type: 'symlog', constant, zero: false, nice: false, padding: 10 },
    axis: { values, labelExpr: "format(datum.value, ',')", labelOverlap: 'greedy', labelFlush: false },
  } as const;
}

/** Between neighbours, as a share of the axis. @param places in rising order */
function narrowestGap(places: readonly number[]): number {
  const gaps = places.slice(1).map((place, index) => place - (places[index] ?? NaN));
  return Math.min(...gaps) / gaps.reduce((total, gap) => total + gap);
}

function drawCurves(
  experiment: Experiment,
  { measure, range }: Panel,
  rows: Row[],
  { domain }: Frame,
): PanelSpec {
  const [marker, dash] = experiment.curves;
  const x = xAxisOf(experiment, rows);
  const hasOwnAxis = range[0] < range[1];
  const [bottom = 0, top = 0] = domain;
  const scale = { domain: hasOwnAxis ? domain : [bottom, 1.1 * top], nice: !hasOwnAxis };
  const y = (field: string) => ({ field, type: 'quantitative', title: captionOf(measure), scale }) as const;
  const ofCurve = <Range>(parameter: Parameter, field: string, ranges: Range[], suffix = '') => ({
    field,
    type: 'nominal' as const,
    title: parameter.title,
    scale: {
      domain: parameter.levels.map(({ value }) => labelOf(parameter, value) + suffix),
      range: ranges,
    },
  });
  const color = ofCurve(marker, 'first', colours);
  const shape = ofCurve(marker, 'first', shapes);
  const dashes =
    dash &&
    ofCurve(
      dash,
      'second',
      dash.levels.map((_, index) => dashOf(index)),
      dashSuffix,
    );
  const strokeDash = dashes && { strokeDash: { ...dashes, legend: { symbolSize: 900 } } };
  const withInterval = [{ filter: 'datum.low < datum.high' }];
  return {
    width: 360,
    height: 300,
    data: {
      values: rows.map((row) =>
        x.type === 'quantitative' ? row : { ...row, x: labelOf(experiment.x, row.x) },
      ),
    },
    layer: [
      {
        transform: withInterval,
        mark: { type: 'rule' },
        encoding: { x, color, y: y('low'), y2: { field: 'high' } },
      },
      {
        transform: [...withInterval, { fold: ['low', 'high'], as: ['end', 'cap'] }],
        mark: { type: 'tick', orient: 'horizontal', size: 6, thickness: 1, opacity: 1 },
        encoding: { x, color, y: y('cap') },
      },
      {
        transform: [{ filter: 'isValid(datum.paper)' }],
        mark: { type: 'line', strokeDash: [2, 3], clip: true },
        encoding: { x, color, y: y('paper') },
      },
      { mark: { type: 'line', clip: true }, encoding: { x, color, ...strokeDash, y: y('mean') } },
      {
        mark: { type: 'point', filled: true, size: 45, opacity: 1 },
        encoding: { x, color, shape, y: y('mean') },
      },
      {
        transform: [{ filter: 'datum.isDoubtful' }],
        mark: { type: 'point', filled: true, color: 'white', size: 18, opacity: 1 },
        encoding: { x, shape, y: y('mean') },
      },
    ],
  };
}

function drawHeatMap(experiment: Experiment, _panel: Panel, rows: Row[], frame: Frame): PanelSpec {
  const [bottom = 0, top = 0] = frame.domain;
  const values = rows.map(({ first, second, x, mean, isDoubtful }) => {
    const text = Number.isNaN(mean) ? 'none' : mean.toFixed(top < 20 ? 2 : 0);
    const name = second === undefined ? first : `${first}, ${second}`;
    return { name, x: labelOf(experiment.x, x), mean, text: isDoubtful ? `(${text})` : text };
  });
  const axis = { title: null, ticks: false, domain: false, labelLimit: 400, labels: frame.isFirstColumn };
  return {
    width: { step: 44 },
    height: { step: 20 },
    data: { values },
    encoding: {
      x: { field: 'x', type: 'ordinal', title: experiment.x.title, sort: null, axis: { labelAngle: 0 } },
      y: { field: 'name', type: 'ordinal', sort: null, axis },
    },
    layer: [
      {
        mark: { type: 'rect', stroke: 'white' },
        encoding: {
          color: {
            field: 'mean',
            type: 'quantitative',
            legend: null,
            scale: { domain: [bottom, top], range: ['#ffffff', '#3f9cc0'], interpolate: 'rgb' },
          },
        },
      },
      { mark: { type: 'text', color: 'black' }, encoding: { text: { field: 'text' } } },
    ],
  };
}
