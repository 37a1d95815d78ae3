// One policy file from simulation to deployment: predicts how it compares with least-used, then measures both on real processes.
// Run it with `node examples/03-own-policy/main.ts`. It takes about a minute.
import type { PolicyModule } from 'rserpool';
import { measure } from './measure.ts';
import { predict } from './predict.ts';
import { durationMs, requests, speeds } from './workload.ts';

const tolerancePercent = 15;
const file = new URL('shortest-delay.mjs', import.meta.url);
const { default: shortestDelay } = (await import(file.href)) as { default: PolicyModule };
const names = ['least-used', shortestDelay.name];

console.log(`Simulating ${requests.length} requests on servers of the speeds ${speeds.join(', ')}.`);
const predictedMs = [predict('least-used'), predict(shortestDelay)];

console.log(`Sending the same requests to ${speeds.length} server processes for ${durationMs / 1_000} s.\n`);
const measuredMs = await measure(names, shortestDelay);

printRow('policy', 'predicted', 'measured', 'error');
for (const [index, name] of names.entries()) {
  const predicted = predictedMs[index] ?? NaN;
  const measured = measuredMs[index] ?? NaN;
  const errorPercent = (100 * (predicted - measured)) / measured;
  printRow(name, `${predicted.toFixed(0)} ms`, `${measured.toFixed(0)} ms`, `${errorPercent.toFixed(1)} %`);
  if (Math.abs(errorPercent) <= tolerancePercent) continue;
  console.error(`The prediction for ${name} is off by over ${tolerancePercent} %. Is this machine busy?`);
  process.exitCode = 1;
}

function printRow(name: string, ...cells: string[]): void {
  console.log(name.padEnd(16) + cells.map((cell) => cell.padStart(11)).join(''));
}
