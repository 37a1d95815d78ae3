import { type CommandMaker, defineCommand } from '../program/define-command.ts';
import { respectNohup } from '../run/hang-up.ts';
import { simSettings } from '../sim/sim-settings.ts';

const command = defineCommand({
  name: 'sim',
  summary: 'simulate pools with the code that ships: your own questions, and published figures',
  arguments: [
    {
      name: '<action>',
      description:
        'list the figures or the parameters; run and write pictures and tables; check what the papers say; or write a report, one page with all of it',
      choices: ['list', 'parameters', 'run', 'check', 'report'],
    },
    { name: '[figure...]', description: 'names of figures, or files of studies (default: all figures)' },
  ],
  settings: simSettings,
  logLevel: 'warn',
  examples: [
    [
      'sim run --vary policy=least-used,./mine.mjs --vary users=10,50',
      'compare policies; writes study.svg and study.tsv',
    ],
    ['sim run disaster', 'a published figure'],
    ['sim check --quick', 'what the papers say, and whether it is true of our results'],
    ['sim report', 'write report.html; without further options, from the tables that are in the directory'],
    ['sim run ./study.mjs --repetitions 100 --pool ScriptingPool', 'add the missing runs, on other machines'],
  ],
  notes: [
    'The same version, figure and options give the same results on every machine. To continue after Ctrl+C, start the same line again.',
    'The exit code is 1 if a run fails or completes no request, and for "sim check" if a statement is false without an explanation that fits.',
  ],
  async run(context, values, operands) {
    respectNohup();
    const { runAction } = await import('../sim/sim-actions.ts'); // help and completions do not wait for the simulator to load
    return runAction(context, values, operands);
  },
});

/** Actions with options of their own. */
const subcommands: readonly CommandMaker[] = [];

/** `rserpool sim`: runs experiments on the engines that ship. */
export const simCommand: CommandMaker = (host) => {
  const sim = command(host).enablePositionalOptions();
  for (const make of subcommands) sim.addCommand(make(host));
  return sim;
};
