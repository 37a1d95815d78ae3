import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { constants } from 'node:os';
import { resolve } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { failureOf, runProcess, runProcessSync } from '@rserpool/runtime/child-process';
import type { ProcessResult } from '@rserpool/runtime/child-process';
import { printable } from '@rserpool/wire';
import { wrongInput } from '../errors.ts';
import { shellQuoted } from '../engine/command-template.ts';

/** Slurm asks an element to leave this long before the end of its time, so that its jobs can end. */
const leaveBeforeEndSeconds = 120;
/** The time that jobs get then. */
export const leaveLimitMs = (leaveBeforeEndSeconds - 20) * 1_000;
/** Slurm's default MaxArraySize allows no more tasks. */
const maxArrayTasks = 1_000;
/** When all machines have ended this often, and no job has, further ones would not do better. */
const maxFruitlessRounds = 3;
const commandTimeoutMs = 60_000;
/** The first look at the queue comes soon, to say why Slurm lets the run wait. Then the time doubles. */
const firstCheckMs = 2_000;
/** Time between two looks whether a stream has brought jobs for further machines. */
const growIntervalMs = 500;
/** Those of Slurm's reasons that people ask about. */
const reasons: Readonly<Record<string, string>> = {
  Priority: 'other jobs come first',
  Resources: 'the nodes are busy',
  PartitionTimeLimit: 'the time of -t is above the limit of the partition',
  PartitionConfig: 'no node of the partition has what the options ask for',
};
/** These end Node without an `exit` event, unless somebody listens. */
const endingSignals = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR2', 'SIGALRM', 'SIGXCPU'] as const;

export interface SlurmOptions {
  readonly elements: number;
  /** For `sbatch`, as a shell command has them. */
  readonly options: string;
  /** Starts an element on a machine of the cluster. */
  readonly command: readonly string[];
  /** For the run's own worker, which gets these instead of the options of `serve scripting`. */
  readonly variables?: Readonly<Record<string, string>> | undefined;
  /** Starts an element of the registrars' pool instead, on a node that cannot reach the run. */
  readonly fallback?: readonly string[] | undefined;
  /** No more machines are asked for than there are jobs. Without it, there are jobs for all. */
  readonly jobs?: (() => { readonly running: number; readonly waiting: number }) | undefined;
  /** What Slurm says about machines that are not there. */
  readonly onWaiting?: ((reason: string) => void) | undefined;
  /** The first `sbatch` has failed, and came after the start because there were no jobs yet. */
  readonly onError?: ((error: Error) => void) | undefined;
  /** Jobs wait for machines. */
  readonly isBusy: () => boolean;
  /** The number of jobs that are over. Without it, machines are replaced for ever. */
  readonly progress?: (() => number) | undefined;
  /** No machine is left, and none is asked for any more. */
  readonly onGiveUp?: ((reason: string) => void) | undefined;
  readonly tell?: ((text: string) => void) | undefined;
  /** Longest time between two looks whether machines have left. Default 30,000, because each is work for Slurm's controller. */
  readonly checkIntervalMs?: number | undefined;
}

/**
 * Runs elements as array jobs of Slurm, which sees only them, however many jobs they run.
 * @returns gives the machines back, as does any end of the process that it can catch
 * @throws Error if `sbatch` fails
 */
export function startInSlurm(options: SlurmOptions): () => void {
  if (process.platform === 'win32') throw wrongInput('--slurm works only on a login node of the cluster');
  const allocations = new Allocations({ ...options, options: withOneNode(options) });
  const { checkIntervalMs = 30_000 } = options;
  const checkAfter = (delayMs: number): NodeJS.Timeout =>
    setTimeout(() => {
      timer = checkAfter(Math.min(2 * delayMs, checkIntervalMs));
      allocations.check();
    }, delayMs);
  let timer = checkAfter(Math.min(firstCheckMs, checkIntervalMs));
  const growing = setInterval(() => allocations.grow(), growIntervalMs);
  const onSignal = (signal: NodeJS.Signals): void => {
    if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
  };
  const leave = (): void => {
    clearTimeout(timer);
    clearInterval(growing);
    process.off('exit', leave);
    allocations.cancel();
    for (const signal of endingSignals) process.off(signal, onSignal);
  };
  process.on('exit', leave);
  for (const signal of endingSignals) process.prependListener(signal, onSignal);
  try {
    allocations.submit();
  } catch (thrown) {
    leave();
    throw thrown;
  }
  return leave;
}

/** A machine is one process, so further nodes of its allocation would be charged and not used. */
function withOneNode({ options, tell }: SlurmOptions): string {
  return options.replaceAll(
    /(?<=^|\s)(?:-N\s*|--nodes[=\s]+)(['"]?)(\d[\w,-]*)\1/g,
    (given, _, nodes: string) => {
      if (!/^1(-1)?$/.test(nodes))
        tell?.(`${given} is left out, since each machine is one node; raise --slurm instead`);
      return '';
    },
  );
}

/** Slurm sets these only if an allocation asks for them, and `srun` reads them as options. */
const resourceVariables =
  /^SLURM_(MEM_PER_\w+|(CPU|MEM|GPU)_BIND\w*|NTASKS\w*|NPROCS|CPUS_PER_\w+|GPUS\w*|TRES_\w+|THREADS_PER_CORE|DISTRIBUTION)$/;

/**
 * Settings of the run are not meant for elements, and defaults of `squeue` and `scancel` would hide jobs. If the run is itself a job of
 * Slurm, its resources would contradict those of its machines.
 */
function environmentForSlurm(exported: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isInAllocation = exported['SLURM_JOB_ID'] !== undefined;
  const isWithheld = (name: string): boolean =>
    /^(RSERPOOL|SQUEUE|SCANCEL)_/.test(name) || (isInAllocation && resourceVariables.test(name));
  return Object.fromEntries(Object.entries(exported).filter(([name]) => !isWithheld(name)));
}

/** The array jobs of a run. They are known by their identifiers, because the user's options can change their name. */
class Allocations {
  readonly #options: SlurmOptions;
  readonly #name = `rserpool-${randomBytes(4).toString('hex')}`;
  /** All elements add their warnings to it, so that the run can say why they end. */
  readonly #logFile = resolve(`.${this.#name}.log`);
  readonly #ids = new Set<string>();
  readonly #env = environmentForSlurm(process.env);
  #cluster: readonly string[] = [];
  /** Machines that were asked for since a job has ended. */
  #fruitless = { progress: 0, machines: 0 };
  /** Tasks in Slurm's queue, and those of them that have not begun: as of the last look, with those submitted since. */
  #tasks = { present: 0, pending: 0 };
  /** The most machines that the run had jobs for. */
  #mostWanted = 0;
  #isChecking = false;
  #isOver = false;

  constructor(options: SlurmOptions) {
    this.#options = options;
  }

  /** Asks for the machines that are missing. */
  submit(): void {
    const { command, options, variables, fallback } = this.#options;
    const count = this.#missing();
    const own = `--log-level warn --leave-limit ${leaveLimitMs / 1_000} --leave-when-idle 5m --jobs "\${SLURM_CPUS_ON_NODE:-1}"`;
    // Not with --output: Slurm fails a job whose node cannot write the file.
    const log = shellQuoted(this.#logFile);
    const keepErrors = `[ /dev/stderr -ef /dev/null ] && [ -w ${log} ] && exec 2>>${log}`;
    const line = (words: readonly string[]): string => words.map(shellQuoted).join(' ');
    const unset = `unset ${Object.keys(variables ?? {}).join(' ')}`;
    const input = [
      '#!/bin/sh',
      keepErrors,
      ...Object.entries(variables ?? {}).map(([name, value]) => `export ${name}=${shellQuoted(value)}`),
      ...(fallback ? [`${line(command)} --probe || { ${unset}; exec ${line(fallback)} ${own}; }`] : []),
      `exec ${line(command)} ${variables === undefined ? own : ''}\n`,
    ].join('\n');
    this.#fruitless.machines += count;
    // Also if sbatch fails, so that it is not called again before the next look.
    this.#tasks = { present: this.#tasks.present + count, pending: this.#tasks.pending + count };
    this.#mostWanted = Math.max(this.#mostWanted, this.#tasks.present);
    for (let left = count; left > 0; left -= maxArrayTasks) {
      const defaults = `--parsable --nodes=1 --array=1-${Math.min(left, maxArrayTasks)} --job-name=${this.#name} --output=/dev/null --signal=B:TERM@${leaveBeforeEndSeconds}`;
      // If a closing terminal ended sbatch, its job could exist without the run knowing the identifier.
      const printed = this.#run(
        'sh',
        ['-c', `trap '' HUP; touch ${log} 2>/dev/null; exec sbatch ${defaults} ${options}`],
        input,
      );
      const [, id, cluster] = /^(?:Submitted batch job )?(\d+)(?:;(\S+))?$/m.exec(printed) ?? [];
      if (id === undefined) {
        this.#run('scancel', [`--name=${this.#name}`]);
        throw new Error(
          'sbatch has not printed the identifier of its job; leave out --quiet and --test-only',
        );
      }
      this.#ids.add(id);
      if (cluster !== undefined) this.#cluster = [`--clusters=${cluster}`];
    }
  }

  /** Asks for further machines if the run has more jobs than ever before. */
  grow(): void {
    if (this.#isChecking || this.#isOver || this.#tasks.present + this.#missing() <= this.#mostWanted) return;
    try {
      this.submit();
    } catch (thrown) {
      if (this.#ids.size === 0) this.#options.onError?.(new Error(messageOf(thrown)));
      else this.#options.tell?.(messageOf(thrown));
    }
  }

  /** Replaces machines that have left if jobs wait, and withdraws those that would come too late. */
  check(): void {
    if (this.#isChecking || this.#isOver || this.#ids.size === 0) return;
    if (!this.#options.isBusy() && this.#tasks.pending === 0) return;
    this.#isChecking = true;
    const args = [
      ...this.#cluster,
      '--noheader',
      '--all',
      '--array',
      '--format=%F %K %T %r',
      `--jobs=${[...this.#ids].join()}`,
    ];
    void this.#listQueue(args).then((listed) => {
      this.#isChecking = false;
      if (this.#isOver) return;
      if (listed instanceof Error) this.#options.tell?.(listed.message);
      else this.#follow(listed);
    });
  }

  async #listQueue(args: readonly string[]): Promise<string | Error> {
    try {
      const result = await runProcess('squeue', args, { env: this.#env, timeoutMs: commandTimeoutMs });
      // Slurm forgets a job some minutes after its end.
      const isListed = result.exitCode === 0 || result.stderr.includes('Invalid job id');
      return isListed ? result.stdout : new Error(failureOf(result));
    } catch (thrown) {
      return new Error(messageOf(thrown));
    }
  }

  cancel(): void {
    this.#isOver = true;
    const ids = [...this.#ids];
    this.#ids.clear();
    try {
      if (ids.length > 0) this.#run('scancel', [...this.#cluster, '--quiet', ...ids]);
    } catch (thrown) {
      this.#options.tell?.(`${messageOf(thrown)}. To give the machines back: scancel ${ids.join(' ')}`);
    }
    rmSync(this.#logFile, { force: true });
  }

  #missing(): number {
    const { elements, jobs } = this.#options;
    const { running, waiting } = jobs?.() ?? { running: 0, waiting: Infinity };
    const { present, pending } = this.#tasks;
    return Math.max(0, Math.min(Math.min(elements, running + waiting) - present, waiting - pending));
  }

  /** @param listed by `squeue`: array job, task, state and reason */
  #follow(listed: string): void {
    const { jobs, isBusy, onWaiting, tell } = this.#options;
    const tasks = listed
      .split('\n')
      .map((line) => line.trim().split(' '))
      .filter(([id = '']) => this.#ids.has(id));
    const pending = tasks.filter(([, , state]) => state === 'PENDING');
    const surplus = pending.splice(jobs?.().waiting ?? Infinity).map(([id, task]) => [id, task].join('_'));
    this.#tasks = { present: tasks.length - surplus.length, pending: pending.length };
    try {
      if (surplus.length > 0)
        this.#run('scancel', [...this.#cluster, '--quiet', '--state=PENDING', ...surplus]);
    } catch (thrown) {
      tell?.(messageOf(thrown)); // it may work next time
    }
    const [id, , , ...words] = pending[0] ?? [];
    const reason = words.join(' ');
    const meaning = reasons[reason] === undefined ? '' : ` (${reasons[reason]})`;
    if (id !== undefined) onWaiting?.(`Slurm has not started its job ${id}: ${printable(reason)}${meaning}`);
    else if (tasks.length > 0) onWaiting?.('Slurm has started machines, but none has connected to this run');
    if (isBusy()) this.#replace(this.#tasks.present);
  }

  #replace(present: number): void {
    const { progress, tell, onGiveUp } = this.#options;
    const now = progress?.();
    if (now !== this.#fruitless.progress) this.#fruitless = { progress: now ?? 0, machines: present };
    const { machines } = this.#fruitless;
    if (machines < maxFruitlessRounds * this.#mostWanted) {
      try {
        this.submit();
      } catch (thrown) {
        tell?.(messageOf(thrown)); // it may work next time
      }
    } else if (present === 0) {
      this.#isOver = true;
      onGiveUp?.(
        `${machines} machines of Slurm (jobs ${[...this.#ids].join(', ')}) have ended without finishing a job, so no more are requested. ${this.#explanation()}`,
      );
    }
  }

  #explanation(): string {
    const goal = this.#options.variables === undefined ? 'the registrar' : 'this machine';
    const advice = `A job must fit into the time limit less 3 minutes, and nodes must reach ${goal}`;
    try {
      const lines = new Set(readFileSync(this.#logFile, 'utf8').trim().split('\n').slice(-4));
      return lines.has('') ? advice : `${advice}. They said:\n${[...lines].join('\n')}`;
    } catch {
      return `${advice}. To see what they say, add -o node-%a.log to the options`;
    }
  }

  /** @throws Error with what the program has said */
  #run(program: string, args: readonly string[], input = ''): string {
    let result: ProcessResult;
    try {
      result = runProcessSync(program, args, { input, env: this.#env, timeoutMs: commandTimeoutMs });
    } catch (cause) {
      throw new Error(`Slurm does not answer: ${messageOf(cause)}`, { cause });
    }
    if (result.exitCode !== 0) throw new Error(failureOf(result));
    if (result.stderr !== '') this.#options.tell?.(result.stderr.trim());
    return result.stdout;
  }
}
