import type { TableRow, Times } from '@rserpool/simulator/measurement';
import { CommandError, ExitCode } from '../exit-code.ts';
import type { Output } from '../output/output.ts';
import { defineCommand } from '../program/define-command.ts';
import { duration, flag, integer, withDefault } from '../settings/setting.ts';

const longestPhaseMs = 3_600_000;

/** `rserpool measure`: repeats the PlanetLab measurement of the paper on LU-DPF. */
export const measureCommand = defineCommand({
  name: 'measure',
  summary: 'measure least-used beside least-used-dpf on real sockets, and compare with paper and simulator',
  arguments: [],
  settings: {
    phase: withDefault(
      duration('<seconds>', 'measured time of each of the five phases, at most 1h', { minMs: 1_000 }),
      100_000,
    ),
    maxLateness: withDefault(
      duration('<time>', 'refuse a run if the packets of a phase are this late on average', { minMs: 1 }),
      3, // each millisecond adds about 2 % to the times of LU-DPF
    ),
    seed: withDefault(integer('<n>', 'the same seed gives the same requests', { min: 0 }), 1),
    quiet: flag('do not show the progress'),
    json: flag('print one JSON object'),
  },
  logLevel: 'warn',
  examples: [
    ['measure', 'Table 1 of the paper on LU-DPF (KiVS 2007), in ten minutes on a quiet machine'],
    ['measure --phase 20', 'a rough impression in three minutes'],
  ],
  notes: [
    'Three regions with delays between them run on this machine, at free ports and without privileges.',
    'The exit code is 1 if the run was disturbed, or if one of the two checks below the table does not say yes.',
  ],
  async run({ output, interruption: { signal } }, { phase, maxLateness, seed, quiet, json }) {
    if (phase > longestPhaseMs) throw new CommandError(ExitCode.usage, '--phase: expected at most 1h');
    const { compare, measure, MeasurementError, Timetable, tolerance, verdictsOf } =
      await import('@rserpool/simulator/measurement');
    const timetable = new Timetable(phase);
    const onPeriod = (name: string, atMs: number): void => {
      if (!quiet) process.stderr.write(`${clock(atMs)} of ${clock(timetable.endMs)}  ${name}\n`);
    };
    const options = { timetable, seed, maxLatenessMs: maxLateness, signal, onPeriod };
    const measurement = await measure(options).catch((cause: unknown) => {
      if (!(cause instanceof MeasurementError)) throw cause;
      const advice = cause.reason === 'disturbed' ? '. Stop other programs, or raise --max-lateness' : '';
      throw new CommandError(ExitCode.failure, `measure: ${cause.message}${advice}`, { cause });
    });
    onPeriod('Simulation', timetable.endMs);
    const rows = await compare(measurement, timetable, signal);
    const verdicts = verdictsOf(rows);
    if (json) output.json({ phaseMs: phase, seed, maxLatenessMs: maxLateness, rows, ...verdicts });
    else {
      printTable(rows, output);
      const deviation = `largest deviation ${percent(verdicts.largestDeviation)} %`;
      output.line(`LU-DPF wins in every phase: ${verdicts.dpfWins}`);
      output.line(
        `Within ${100 * tolerance} % of the simulation: ${verdicts.agreesWithSimulation} (${deviation})`,
      );
    }
    return verdicts.dpfWins === 'yes' && verdicts.agreesWithSimulation === 'yes'
      ? ExitCode.ok
      : ExitCode.failure;
  },
});

export function printTable(rows: readonly TableRow[], output: Output): void {
  const cell = ({ leastUsedMs, leastUsedDpfMs, gain }: Times): string =>
    `${seconds(leastUsedMs)}  ${seconds(leastUsedDpfMs)}  ${percent(gain).padStart(4)} %`;
  const columns = 'LU    DPF   GAIN';
  output.line('Mean handling time in seconds, with least-used (LU) and least-used-dpf (DPF)\n');
  const cells = rows.map(({ phase, paper, simulated, measured }) => [
    phase,
    `${cell(paper)} `,
    `${cell(simulated)} `,
    `${cell(measured)} ± ${percent(measured.gainHalfWidth)}`,
  ]);
  output.table(['', 'PAPER', 'SIMULATED', 'MEASURED'], [['PHASE', columns, columns, columns], ...cells]);
  const latenessMs = Math.max(...rows.map(({ measured }) => measured.latenessMs));
  output.line(`\n${rows[0]?.measured.requests} requests for each policy and phase; ± is the 95 % interval.`);
  output.line(`In the worst phase, packets were ${latenessMs.toFixed(1)} ms late on average.`);
}

function seconds(ms: number): string {
  return (ms / 1_000).toFixed(2);
}

function percent(share: number): string {
  return (100 * share).toFixed(1);
}

function clock(ms: number): string {
  const whole = Math.round(ms / 1_000);
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`;
}
