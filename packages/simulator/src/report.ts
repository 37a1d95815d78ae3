import { labelsOf, parametersOf } from './experiment.ts';
import type { Panel } from './experiment.ts';
import { doubtOf, verdictOf } from './experiment-result.ts';
import type { ExperimentResult } from './experiment-result.ts';
import { captionOf } from './measures.ts';
import { estimateOf } from './readings.ts';
import { estimateText } from './summary.ts';
import { commentsOf } from './table.ts';

/** A figure for {@link reportPage}. */
export interface ReportedFigure {
  readonly result: ExperimentResult;
  /** Empty if there is no plot: the page then shows the numbers unfolded. */
  readonly svg: string;
  /** As `writeTable` has written it. */
  readonly table: string;
}

const papers = [
  '<b>KiVS 2007</b> T. Dreibholz, E. P. Rathgeb: On Improving the Performance of Reliable Server Pooling Systems for Distance-Sensitive Distributed Applications',
  '<b>ICDS 2008</b> T. Dreibholz, E. P. Rathgeb: Reliable Server Pooling: A Novel IETF Architecture for Availability-Sensitive Services',
  '<b>IJAIT 2009</b> T. Dreibholz, E. P. Rathgeb: Overview and Evaluation of the Server Redundancy and Session Failover Mechanisms in the Reliable Server Pooling Framework',
];

/** One page of HTML with all figures, which loads nothing from elsewhere. */
export function reportPage(figures: readonly ReportedFigure[]): string {
  const all = figures.flatMap(({ result }) => result.statements);
  const counts = (['true', 'false', 'undecided'] as const).map(
    (verdict) => `${all.filter((statement) => verdictOf(statement) === verdict).length} ${verdict}`,
  );
  const contents = figures.map(({ result: { experiment, statements } }) => {
    const holding = statements.filter(({ isTrue }) => isTrue).length;
    return `<tr><td><a href="#${escape(experiment.name)}">${escape(experiment.title)}</a><td>${escape([experiment.figure, ...(experiment.changes ?? [])].join(', '))}<td>${holding} of ${statements.length}`;
  });
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Simulations of RSerPool</title>
<style>${style}</style>
<h1>Simulations of RSerPool</h1>
<p>Registrars, pool elements and pool users of these simulations are the code that ships as RSerPool for TypeScript. The papers used another
simulator, RSPSIM. Statements of the papers about these figures: ${counts.join(', ')}. Undecided means that chance could explain either answer.</p>
<p>The handling speed is what users see: the work of their requests, divided by the time from when they want it until it is done. An idle element without any
delay would reach 100 %. Bars are 95 % confidence intervals; a figure of single runs has none.</p>
<ul>${papers.map((paper) => `<li>${paper}`).join('\n')}</ul>
<table><tr><th>figure<th>published in<th>statements that are true${contents.join('\n')}</table>
${figures.map(sectionOf).join('\n')}
</html>
`;
}

function sectionOf({ result, svg, table }: ReportedFigure): string {
  const { experiment, statements } = result;
  const { changes = [] } = experiment;
  const items = statements.map((statement) => {
    const verdict = verdictOf(statement);
    const reason = statement.explanation === undefined ? '' : `<p>${escape(statement.explanation)}</p>`;
    return `<li class="${verdict}"><b>${verdict}</b> ${escape(statement.text)}${reason}`;
  });
  return `<section id="${escape(experiment.name)}">
<h2>${escape(experiment.title)}</h2>
<p>${escape(experiment.about)}</p>
${changes.length === 0 ? '' : `<p><b>Changed here: ${escape(changes.join(', '))}</b></p>`}
${svg}
${items.length === 0 ? '' : '<p>The paper says:</p>'}
<ul>${items.join('\n')}</ul>
<details${svg === '' ? ' open' : ''}><summary>Numbers</summary>${experiment.panels.map((panel) => numbersOf(result, panel)).join('')}</details>
<pre>${escape(commentsOf(table).join('\n'))}</pre>
</section>`;
}

/** A table with a row for each curve. */
function numbersOf({ experiment, points }: ExperimentResult, { measure }: Panel): string {
  const columns = parametersOf(experiment);
  const xs = [...new Set(points.map(({ place }) => labelsOf(experiment, place).at(-1) ?? ''))];
  const rows = points.map((point, index) => {
    const curve = labelsOf(experiment, point.place)
      .slice(0, -1)
      .map((label) => `<th>${escape(label)}`);
    const doubt = doubtOf(point);
    const cell = `<td>${estimateText(estimateOf(measure, point))}${doubt === undefined ? '' : ` (${doubt})`}`;
    return index % xs.length === 0 ? `<tr>${curve.join('')}${cell}` : cell;
  });
  const head = [...columns.slice(0, -1).map(({ title }) => title), ...xs].map(
    (title) => `<th>${escape(title)}`,
  );
  const caption = escape(`${captionOf(measure)}, by ${experiment.x.title}`);
  return `<table><caption>${caption}</caption><tr>${head.join('')}${rows.join('')}</table>`;
}

function escape(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}

const style = `
body { font: 16px/1.5 sans-serif; color: #222; background: white; max-width: 62rem; margin: 2rem auto; padding: 0 1rem }
h2 { margin-top: 3rem; border-top: 1px solid #ccc; padding-top: 1rem }
td, th { text-align: left; padding: .2rem 1.5rem .2rem 0 }
details table { font-size: .75rem; margin: 1rem 0 }
details td, details th { padding-right: .8rem }
caption { text-align: left; font-weight: bold }
svg { max-width: 100%; height: auto }
ul { list-style: none; padding: 0 }
li { margin: .4rem 0; padding-left: 6.5rem }
li b { display: inline-block; width: 6rem; margin-left: -6.5rem; margin-right: .5rem; white-space: nowrap }
li.false b { text-decoration: underline }
li p { margin: 0; color: #555 }
pre { color: #666; font-size: .8rem; white-space: pre-wrap }
`;
