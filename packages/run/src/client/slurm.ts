import { execFile, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { constants } from 'node:os';
import { resolve } from 'node:path';
import { messageOf, wrongInput } from '../errors.ts';
import { shellQuoted } from '../jobs/command-template.ts';

/** Slurm asks an element to leave this long before the end of its time, so that its jobs can end. */
const leaveBeforeEndSeconds = 120;
/** Slurm's default MaxArraySize allows no more tasks. */
const maxArrayTasks = 1_000;
/** When all machines have ended this often, and no job has, further ones would not do better. */
const maxFruitlessRounds = 3;
const commandTimeoutMs = 60_000;
/** These end Node without an `exit` event, unless somebody listens. */
const endingSignals = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR2', 'SIGALRM', 'SIGXCPU'] as const;

export interface SlurmOptions {
  readonly elements: number;
  /** For `sbatch`, as a shell command has them. */
  readonly options: string;
  /** Starts an element on a machine of the cluster. */
  readonly command: readonly string[];
  /** Jobs wait for machines. */
  readonly isBusy: () => boolean;
  /** The number of jobs that are over. Without it, machines are replaced for ever. */
  readonly progress?: (() => number) | undefined;
  /** No machine is left, and none is asked for any more. */
  readonly onGiveUp?: ((reason: string) => void) | undefined;
  readonly tell?: ((text: string) => void) | undefined;
  /** Time between two looks whether machines have left. Default 30,000, because each is work for Slurm's controller. */
  readonly checkIntervalMs?: number | undefined;
}

/**
 * Runs elements as array jobs of Slurm, which sees only them, however many jobs they run.
 * @returns gives the machines back, as does any end of the process that it can catch
 * @throws Error if `sbatch` fails
 */
export function startInSlurm(options: SlurmOptions): () => void {
  if (process.platform === 'win32') throw wrongInput('--slurm works only on a login node of the cluster');
  const allocations = new Allocations(options);
  const timer = setInterval(() => allocations.check(), options.checkIntervalMs ?? 30_000);
  const onSignal = (signal: NodeJS.Signals): void => {
    if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
  };
  const leave = (): void => {
    clearInterval(timer);
    process.off('exit', leave);
    allocations.cancel();
    for (const signal of endingSignals) process.off(signal, onSignal);
  };
  process.on('exit', leave);
  for (const signal of endingSignals) process.prependListener(signal, onSignal);
  try {
    allocations.submit(options.elements);
  } catch (thrown) {
    leave();
    throw thrown;
  }
  return leave;
}

/** The array jobs of a run. They are known by their identifiers, because the user's options can change their name. */
class Allocations {
  readonly #options: SlurmOptions;
  readonly #name = `rserpool-${randomBytes(4).toString('hex')}`;
  /** All elements add their warnings to it, so that the run can say why they end. */
  readonly #logFile = resolve(`.${this.#name}.log`);
  readonly #ids = new Set<string>();
  /** Settings of the run are not meant for elements, and defaults of `squeue` and `scancel` would hide jobs. */
  readonly #env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(RSERPOOL|SQUEUE|SCANCEL)_/.test(name)),
  );
  #cluster: readonly string[] = [];
  /** Machines that were asked for since a job has ended. */
  #fruitless = { progress: 0, machines: 0 };
  #isChecking = false;
  #isOver = false;

  constructor(options: SlurmOptions) {
    this.#options = options;
  }

  submit(count: number): void {
    const { command, options } = this.#options;
    const own = `--log-level warn --leave-limit ${leaveBeforeEndSeconds - 20} --leave-when-idle 5m --jobs "\${SLURM_CPUS_ON_NODE:-1}"`;
    // Not with --output: Slurm fails a job whose node cannot write the file.
    const log = shellQuoted(this.#logFile);
    const keepErrors = `[ /dev/stderr -ef /dev/null ] && [ -w ${log} ] && exec 2>>${log}`;
    const input = `#!/bin/sh\n${keepErrors}\nexec ${command.map(shellQuoted).join(' ')} ${own}\n`;
    this.#fruitless.machines += count;
    for (let left = count; left > 0; left -= maxArrayTasks) {
      const defaults = `--parsable --array=1-${Math.min(left, maxArrayTasks)} --job-name=${this.#name} --output=/dev/null --signal=B:TERM@${leaveBeforeEndSeconds}`;
      const printed = this.#run(
        'sh',
        ['-c', `touch ${log} 2>/dev/null; exec sbatch ${defaults} ${options}`],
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

  /** Replaces machines that have left, if jobs wait. */
  check(): void {
    if (this.#isChecking || this.#isOver || !this.#options.isBusy()) return;
    this.#isChecking = true;
    const args = [
      ...this.#cluster,
      '--noheader',
      '--all',
      '--array',
      '--format=%F',
      `--jobs=${[...this.#ids].join()}`,
    ];
    execFile('squeue', args, { env: this.#env, timeout: commandTimeoutMs }, (error, listed, errors) => {
      this.#isChecking = false;
      if (this.#isOver) return;
      // Slurm forgets a job some minutes after its end.
      if (error !== null && !errors.includes('Invalid job id'))
        this.#options.tell?.(errors.trim() || error.message);
      else this.#replace(listed.split('\n').filter((line) => this.#ids.has(line.trim())).length);
    });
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

  #replace(present: number): void {
    const { elements, progress, tell, onGiveUp } = this.#options;
    const now = progress?.();
    if (now !== this.#fruitless.progress) this.#fruitless = { progress: now ?? 0, machines: present };
    const { machines } = this.#fruitless;
    if (machines < maxFruitlessRounds * elements) {
      try {
        this.submit(Math.max(0, elements - present));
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
    const advice = `A job must fit into the time limit less 3 minutes, and nodes must reach the registrar`;
    try {
      const lines = new Set(readFileSync(this.#logFile, 'utf8').trim().split('\n').slice(-4));
      return lines.has('') ? advice : `${advice}. They said:\n${[...lines].join('\n')}`;
    } catch {
      return `${advice}. To see what they say, add -o node-%a.log to the options`;
    }
  }

  /** @throws Error with what the program has said */
  #run(program: string, args: readonly string[], input = ''): string {
    const { error, status, stdout, stderr } = spawnSync(program, args, {
      input,
      env: this.#env,
      encoding: 'utf8',
      timeout: commandTimeoutMs,
    });
    if (status !== 0)
      throw new Error(status === null ? `Slurm does not answer: ${error?.message ?? ''}` : stderr.trim());
    if (stderr !== '') this.#options.tell?.(stderr.trim());
    return stdout;
  }
}
