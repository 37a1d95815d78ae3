import { type Command, Option } from 'commander';
import { wrongOption } from '../settings/option-file.ts';

/** The options of GNU parallel that `run` does not have, by what to do instead. */
const refusals: Readonly<Record<string, string>> = {
  'use -n for the lines of a job, or -N with --pipe': '-L -l --max-lines --maxlines',
  'use -I TEXT': '-i --replace',
  'only {} can be renamed, with -I':
    '--extensionreplace --er --basenamereplace --bnr --dirnamereplace --dnr --basenameextensionreplace --bner --seqreplace --slotreplace',
  'change values in the shell of the job: v={}; echo "${v%%.*}"': '--plus --rpl --parens',
  'choose the values before, with grep, sed or head': '-E -e --eof --filter',
  'put values that look like ::: into a file, and use -a': '--arg-sep --argsep --arg-file-sep --argfilesep',
  'use -n to put fewer values into a command': '-s --max-chars --maxchars -x --exit --show-limits',
  'start the same command line again: its --joblog repeats the jobs that have failed':
    '--retry-failed --retryfailed',
  'use --pipe, and give the file as standard input': '--pipepart --pipe-part',
  'use --pipe, and let the command read /dev/stdin': '--cat --fifo',
  '--pipe gives each job one block of lines or records; cut other input into files first, with split or csplit':
    '--regexp --regex --remove-rec-sep --rrs --round-robin --roundrobin --round --tee --shard --bin --group-by --groupby --block-timeout --bt',
  'use --results FOLDER, or redirect the output in the command': '--files --output-as-files',
  'use --line-buffer --tag':
    '--color --colour --ctag --ctagstring --ctag-string --color-failed --latest-line --ll --tmux --tmuxpane --tmux-pane',
  'jobs have no terminal; --dry-run shows them beforehand, and --ungroup while they run':
    '-p --interactive --tty -o --open-tty',
  'limit the jobs with -j, --cpus or --memory': '--load --memfree --memsuspend --noswap --limit',
  'begin the command with nice': '--nice',
  'jobs get SIGTERM, and SIGKILL 2 seconds later': '--termseq --term-seq',
  'jobs have their slot in $PARALLEL_JOBSLOT': '--process-slot-var',
  'use --on-all, with a command that needs no values': '--onall',
  'use --require-label': '--hostgroups --hostgroup --hgrp',
  'use --here to send the whole environment': '--record-env --recordenv --session',
  'use --config FILE': '-J',
  'use --results FILE.csv for a table, and --joblog to continue':
    '--sql --sqlmaster --sql-master --sqlworker --sql-worker --sqlandworker --sql-and-worker',
  'write the commands into a file, and run them with -j':
    '--semaphore --semaphorename --semaphore-name --id --semaphoretimeout --st --fg --bg --wait --shebang --hashbang',
  'use --on-all nproc': '--number-of-cpus --number-of-cores --number-of-threads --number-of-sockets',
  'leave it out':
    '--silent --no-keep-order --rsync-opts --total-jobs --total --use-cpus-instead-of-cores --use-cores-instead-of-threads --use-sockets-instead-of-threads --compress-program --decompress-program --citation --bibtex',
  "use sed in the job's command": '--template --tmpl',
  "use the shell's printf %q": '--shellquote --shell-quote',
};

/** Answers them with advice, where "unknown option" would suggest a typing mistake. */
export function withParallelRefusals(command: Command): Command {
  for (const [advice, flags] of Object.entries(refusals))
    for (const flag of flags.split(' ')) {
      const option = new Option(`${flag} [value]`).hideHelp();
      command.addOption(option).on(`option:${option.name()}`, () => {
        throw wrongOption(flag, `this option of GNU parallel is not supported; ${advice}`);
      });
    }
  return command;
}
