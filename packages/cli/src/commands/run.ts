import { once } from 'node:events';
import { reportUserStatus } from '@rserpool/operations';
import type { Log } from '@rserpool/pool';
import { runJobs, runPpid, splitCommandLine } from '@rserpool/jobs';
import { ExitCode } from '../exit-code.ts';
import { RunTerminal } from '../output/run-progress.ts';
import { type CommandMaker, defineCommand } from '../program/define-command.ts';
import { handleHangUp } from '../run/hang-up.ts';
import { withParallelAliases } from '../run/parallel-aliases.ts';
import { withParallelRefusals } from '../run/parallel-refusals.ts';
import { adviceOnRegistrar, adviceOnSpace, noticesFor } from '../run/run-notices.ts';
import { checkOptions, commandLineOf, runOptionsOf } from '../run/run-options.ts';
import { runSettings, type RunValues } from '../run/run-settings.ts';
import { wrongOption } from '../settings/option-file.ts';

const command = defineCommand({
  name: 'run',
  summary: 'run a program with many values, on every machine of a pool',
  arguments: [
    {
      name: '[command...]',
      description:
        'command with placeholders, and its values after `:::`; without a command, the values are commands',
    },
  ],
  settings: runSettings,
  logLevel: 'warn',
  runsProgram: true,
  examples: [
    [`run -S node1,node2 'sleep {}; hostname' ::: 3 1 2`, 'run three jobs on two hosts, through ssh'],
    [`run 'sleep {}; echo {}' ::: 3 1 2`, "run three jobs on the machines of a registrar's pool"],
    [`run --here gzip ::: *.log`, 'work on files that all machines share, with your environment'],
    [
      `run --transferfile {} --return {.}.webp 'cwebp {} -o {.}.webp' ::: photos/*.png`,
      'send each job its picture, and get the results beside the originals',
    ],
    [
      `run --joblog sweep.log --csv --header : './model --beta {beta} --n {n}' :::: sweep.csv`,
      'a job for each line of a table; to finish what was interrupted, start the same line again',
    ],
    [
      `zcat access.gz | rserpool run --pipe --block 10M 'grep -c " 500 " || true' | awk '{s+=$1} END {print s}'`,
      'count in parts of standard input; grep fails if it finds nothing',
    ],
    [`run --on-all --tag 'df -h /tmp | tail -1'`, 'ask every machine'],
  ],
  notes: [
    'Values follow ::: on the command line, or are lines of the files after :::: (- is standard input).',
    'With several sources, each combination of their values is a job. The first source is read while jobs',
    'run, the others beforehand.',
    '',
    'Placeholders, for the value photos/cat.png:',
    '  {}    photos/cat.png     {/}   cat.png     {#}      number of the job',
    '  {.}   photos/cat         {/.}  cat         {%}      number of its slot',
    '  {//}  photos                               {1} {2}  sources or columns',
    '',
    "GNU parallel's other spellings work too: -P, --slf, --trc, --transfer, --workdir, --xapply, --lb,",
    '--progress, --no-run-if-empty, --will-cite.',
    '',
    'The exit code is the number of failed jobs; 101 means more than 100. 2 also means wrong input, and 5',
    'that no machine takes the jobs or no first login succeeds.',
    '',
    'With --json, the event started names job, host and command. The events repeated and done add the',
    'outcome (succeeded, failed, exceeded-time, exceeded-memory, lost, gave-up, returned) and whose fault',
    'it was (program, machine, nobody). done also has exitCode, signal, startedAtMs, runtimeMs, stdout',
    'and stderr. summary counts the jobs: total, succeeded, failed, repeated.',
  ],
  async run({ output, log, interruption }, values, words) {
    checkOptions(values, words);
    checkStandardInput(values, words);
    const options = runOptionsOf(values);
    const { wrapPipe } = handleHangUp(output.closed);
    const terminal = new RunTerminal(values);
    const line = commandLineOf(values, words);
    for (const notice of noticesFor(values, options)) terminal.tell(notice);
    const onNoRegistrar = adviceOnRegistrar(values, (text) => terminal.tell(text));
    const logAbove: Log = (...entry) => {
      const [, event] = entry;
      if (event === 'no registrar answers') onNoRegistrar();
      // The run says in plain words why it waits, except with --on-all, which does not wait.
      if (event === 'no registrar answers' && !values.json && !values.onAll) return;
      terminal.hide();
      log(...entry);
    };
    const interrupted = once(interruption.signal, 'abort');
    try {
      const { exitCode } = await runJobs(line, {
        ...options,
        wrapPipe,
        client: { ...options.client, log: logAbove },
        ssh: options.ssh && {
          ...options.ssh,
          onQuestion: (login) => terminal.lend(Promise.race([login, interrupted])),
        },
        signal: AbortSignal.any([interruption.signal, output.closed]),
        onRepeat: adviceOnSpace(options, (text) => terminal.tell(text)),
        stdoutFile: terminal.files.stdout,
        write: (to, data) => terminal.write(to, data),
        tell: (text) => terminal.tell(text),
        watch: (progress, user) => {
          const stop = terminal.follow(progress);
          const status = reportUserStatus(user, runPpid, values, log, () => terminal.text(progress()));
          return async () => {
            await terminal.regained(); // the rest of a passphrase would go to the shell
            stop();
            await status?.stop();
          };
        },
      });
      return exitCode;
    } catch (thrown) {
      if (!output.closed.aborted) throw thrown;
      return ExitCode.ok; // nobody reads the results any more
    }
  },
});

/** Logins would leave nothing of it for the values, and the run would succeed without a job. */
function checkStandardInput(values: RunValues, words: readonly string[]): void {
  const { sshlogin, sshloginfile, argFile, onAll } = values;
  if (![...sshlogin.flatMap((list) => list.split(',')), ...sshloginfile].includes('-')) return;
  const hasValues = onAll || splitCommandLine(words).sources.length + argFile.length > 0;
  if (!hasValues || argFile.includes('-') || / ::::\+?( [^:]\S*)* - /.test(` ${words.join(' ')} `))
    throw wrongOption('--sshloginfile', 'standard input cannot have both the logins and the values');
}

/** `rserpool run`: GNU parallel over the machines of a pool. */
export const runCommand: CommandMaker = (host) => withParallelRefusals(withParallelAliases(command(host)));
