import { type Command, Option } from 'commander';

/** Other spellings of GNU parallel, and the options that they stand for. Those without any ask for what is always so. */
const aliases: Readonly<Record<string, readonly string[]>> = {
  '-P, --max-procs <n>': ['jobs'],
  '--workdir <folder>': ['wd'],
  '--work-dir <folder>': ['wd'],
  '--tempdir <folder>': ['tmpdir'],
  '--bf <file>': ['basefile'],
  '--tf <file>': ['transferfile'],
  '--transfer': ['transferfile={}'],
  '--trc <file>': ['transferfile={}', 'return'],
  '--slf <file>': ['sshloginfile'],
  '--xapply': ['link'],
  '--no-run-if-empty': ['skip-empty'],
  '--col-sep <regexp>': ['colsep'],
  '--block-size <size>': ['block'],
  '--tag-string <text>': ['tagstring'],
  '--result <where>': ['results'],
  '--halt-on-error <when>': ['halt'],
  '--keeporder': ['keep-order'],
  '--dryrun': ['dry-run'],
  '--progress': ['eta'],
  '--nonall': ['on-all'],
  '--lb': ['line-buffer'],
  '--linebuffer': ['line-buffer'],
  '--line-buffered': ['line-buffer'],
  '--linebuffered': ['line-buffer'],
  '--jl <file>': ['joblog'],
  '--res <where>': ['results'],
  '--argfile <file>': ['arg-file'],
  '--maxargs <n>': ['max-args'],
  '--maxprocs <n>': ['jobs'],
  '--blocksize <size>': ['block'],
  '--transfer-file <file>': ['transferfile'],
  '--resumefailed': ['resume-failed'],
  '--spreadstdin': ['pipe'],
  '--cleanup': [],
  '--compress': [],
  // A run has one connection to each host, and goes on without those that it cannot reach.
  '-M, --controlmaster': [],
  '--filter-hosts': [],
  '--group': [],
  '--gnu': [],
  '--no-notice': [],
  '--nonotice': [],
  '--willcite': [],
  '--plain': [],
  '--will-cite': [],
};

export function withParallelAliases(command: Command): Command {
  for (const [flags, targets] of Object.entries(aliases)) {
    const alias = new Option(flags).hideHelp();
    command.addOption(alias).on(`option:${alias.name()}`, (given: string | undefined) => {
      for (const target of targets) {
        const [name = '', value = given] = target.split('=');
        const key = new Option(`--${name}`).attributeName();
        const before: unknown = command.getOptionValue(key) ?? [];
        command.setOptionValue(key, value === undefined || [before, value].flat());
      }
    });
  }
  return command;
}
