// Our SCTP stack over UDP compared with usrsctp and bare TCP, in turns in the same run. Each side has its own process.
//   npx tsc -b packages && node bench/sctp/run.ts [--short] [PART...]
// Without parts it runs those that have targets, but not the long `grid`. BENCH_SEEDS sets the seeds of `multipath` and `grid` (10).
import { measureAssociations } from './associations.ts';
import { measureLoss } from './loss.ts';
import { measureMessages } from './messages.ts';
import { plotMultipath } from './multipath-plot.ts';
import { measureGrid, measureMultipath } from './multipath.ts';
import { printFigures, reportMachine } from './report.ts';

const parts: Readonly<Record<string, (isShort: boolean) => Promise<void> | void>> = {
  messages: measureMessages,
  associations: measureAssociations,
  loss: measureLoss,
  multipath: measureMultipath,
  grid: measureGrid,
  plot: plotMultipath,
  // These load the whole command, which takes seconds.
  links: async () => (await import('./links.ts')).measureLinks(),
  file: async () => (await import('./links.ts')).measureFile(),
};

const isShort = process.argv.includes('--short');
const chosen = process.argv.slice(2).filter((argument) => argument in parts);
const usual = ['messages', 'associations', 'loss', 'multipath', ...(isShort ? [] : ['links', 'file'])];
reportMachine();
for (const [name, measure] of Object.entries(parts)) {
  if ((chosen.length === 0 ? usual : chosen).includes(name)) await measure(isShort);
}

printFigures();
