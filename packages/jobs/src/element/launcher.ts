import { constants, existsSync, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { constants as system } from 'node:os';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { runProcessSync, startProcess } from '@rserpool/runtime/child-process';
import { hasProcessTable } from './process-table.ts';
import { withStartUp } from './start-up.ts';

/*
 * Node is a poor parent for jobs. Its "pipes" are sockets, on which /dev/stdout cannot be opened; it reports death by a real-time signal as
 * success; and forking it costs more than a short job. So a small Perl process starts them, and where there is none, a shell stands between.
 */

export interface Launch {
  readonly command: string;
  readonly folder: string;
  /** Path of a file. */
  readonly stdin: string;
  readonly variables: Readonly<Record<string, string>>;
  /** The job also has the variables of this process. */
  readonly inherits: boolean;
  /** Where the shell records which start-up file it is reading. */
  readonly reportPath: string;
}

interface Exit {
  readonly exitCode: number;
  readonly signal: number;
}

export interface Launched {
  /** Of the process, and of its group. */
  readonly pid: number;
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly exit: Promise<Exit>;
}

export type Launcher = (launch: Launch) => Promise<Launched>;

const shell = existsSync('/bin/bash') ? '/bin/bash' : '/bin/sh';

/** @param folder a private one */
export function newLauncher(folder: string): Launcher {
  const env = { ...process.env }; // a copy, because each look at `process.env` asks the system
  const hasPerl = hasProcessTable && perlWorks();
  const idle = new Set<Launcher>();
  return async (given) => {
    const variables = withStartUp(given.variables, given.inherits ? env : {}, folder, given.reportPath);
    const launch = { ...given, variables };
    if (!hasPerl) return launchInShell(launch, env);
    const [launcher = await perlLauncher(env, idle)] = idle;
    idle.delete(launcher);
    return launcher(launch);
  };
}

function perlWorks(): boolean {
  try {
    return runProcessSync('perl', ['-e', '1']).exitCode === 0;
  } catch {
    return false;
  }
}

/** For each job: reads its fields, tells its process and the descriptors of its pipes, and then how it has ended. */
const perlScript = String.raw`
binmode STDIN; $/ = "\0"; $| = 1; $SIG{PIPE} = sub { sleep 3; exit }; # without the element, the job cleans up, and needs its pipes
while (my $count = <STDIN>) {
  chomp(my @fields = map { scalar <STDIN> } 1 .. $count);
  my ($folder, $stdin, $command, $inherits, %variables) = @fields;
  my $pid = pipe(OUT, TO_OUT) && pipe(ERR, TO_ERR) ? fork : undef;
  defined $pid or print("$!\n"), exit;
  setpgrp $pid, $pid;
  if ($pid == 0) {
    %ENV = () unless $inherits;
    @ENV{keys %variables} = values %variables;
    open(STDOUT, '>&TO_OUT') && open(STDERR, '>&TO_ERR') && open(STDIN, '<', $stdin) && chdir($folder)
      && exec '${shell}', '-c', $command;
    print STDERR "cannot start the job: $!\n";
    exit 126;
  }
  close TO_OUT; close TO_ERR;
  print join(' ', $pid, fileno OUT, fileno ERR), "\n";
  waitpid $pid, 0;
  print "$?\n";
}`;

/** Runs one job at a time. @param idle has it whenever it can take another one */
async function perlLauncher(env: NodeJS.ProcessEnv, idle: Set<Launcher>): Promise<Launcher> {
  const perl = await startProcess('perl', ['-e', perlScript], {
    env,
    cwd: '/',
    stdio: ['pipe', 'pipe', 'ignore'],
    detached: true,
  });
  const { stdin: orders, stdout: answers } = perl;
  if (orders === null || answers === null) throw new Error('cannot start the job');
  perl.on('exit', () => idle.delete(launcher));
  perl.unref();
  if (answers instanceof Socket) answers.unref();
  const lines: AsyncIterator<string, undefined> = createInterface({ input: answers })[Symbol.asyncIterator]();
  const answer = async (): Promise<readonly number[]> => {
    const { value = 'the parent of the job was killed' } = await lines.next();
    if (!/^\d/.test(value)) throw new Error(value);
    return value.split(' ').map(Number);
  };
  const pipe = (descriptor: number): Readable => {
    const fd = openSync(`/proc/${perl.pid ?? 0}/fd/${descriptor}`, constants.O_RDONLY | constants.O_NONBLOCK);
    return new Socket({ fd, writable: false });
  };
  const launcher: Launcher = async ({ folder, stdin, command, variables, inherits }) => {
    const fields = [folder, stdin, command, Number(inherits), ...Object.entries(variables).flat()];
    orders.write(`${fields.length}\0${fields.join('\0')}\0`);
    try {
      const [pid = 0, out = 0, err = 0] = await answer();
      const [stdout, stderr] = [pipe(out), pipe(err)];
      const exit = answer().then(([status = 0]) => {
        idle.add(launcher);
        return { exitCode: status >> 8, signal: status & 0x7f };
      });
      return { pid, stdout, stderr, exit };
    } catch (thrown) {
      perl.kill();
      throw thrown;
    }
  };
  return launcher;
}

/** Descriptor 3 gets the exit code, which is 128 + n after signal n. */
const shellScript = `[ -z "$3" ] || export BASH_ENV="$3"; _rsp() { trap '' TERM; command -p cat; }
{ { "$0" -c "$1" <"$2" 3>&- 4>&-; echo $? >&3; } 2>&1 >&4 | _rsp >&2; } 4>&1 | _rsp`;

async function launchInShell(
  { command, folder, stdin, variables, inherits }: Launch,
  env: NodeJS.ProcessEnv,
): Promise<Launched> {
  const { BASH_ENV = '', ...others } = { ...(inherits && env), ...variables }; // only for the job's own shell
  const child = await startProcess(shell, ['-c', shellScript, shell, command, stdin, BASH_ENV], {
    cwd: folder,
    env: others,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    detached: true, // a process group of its own
  });
  const { pid, stdout, stderr } = child;
  if (pid === undefined || stdout === null || stderr === null) throw new Error('cannot start the job');
  const exit = new Promise<Exit>((resolve) => {
    child.stdio[3]?.once('data', (code) => resolve({ exitCode: Number(String(code)), signal: 0 }));
    child.once('close', (_, name) => resolve({ exitCode: 0, signal: system.signals[name ?? 'SIGKILL'] }));
  });
  return { pid, stdout, stderr, exit };
}
