import { ErrorCode, PoolUser, RSerPoolError } from '@rserpool/pool';
import type { PoolUserOptions } from '@rserpool/pool';
import type { PoolRun, RunOptions } from '../client/pool-run.ts';
import { leaveLimitMs, startInSlurm } from '../client/slurm.ts';
import type { SlurmOptions } from '../client/slurm.ts';
import { isThisMachine } from '../ssh/logins.ts';
import { SshHosts } from '../ssh/ssh-hosts.ts';
import type { SshOptions } from '../ssh/ssh-hosts.ts';
import { receiveWorkers } from './call-back.ts';
import { Link } from './link.ts';
import { PrivatePool } from './private-pool.ts';

/** What `-j 0` means for a host: about as many as GNU parallel's file handles allow. */
const maxSlots = 250;
/** A machine of Slurm is charged for, so it leaves soon if the run has no job for it. */
const slurmIdleLimitMs = 15_000;

/** Machines of Slurm that run the bundled worker, and connect to the run. */
export interface SlurmWorkers {
  /** Path of the bundled worker, the same on all nodes. */
  readonly worker: string;
  /** Where the run waits for them. Default: a free port at all addresses. */
  readonly listen?: Parameters<typeof receiveWorkers>[0];
  /** With it, the run uses the machines at the registrars too. A node that cannot reach the run becomes one of those by this command. */
  readonly fallback?: readonly string[] | undefined;
}

/** Where a run gets machines of its own. Without these options, it uses those that the registrars know. */
export interface MachineOptions {
  readonly ssh?: SshOptions | undefined;
  /** Where these machines keep the folders of jobs, and our Node if their cache cannot. */
  readonly tmpdir?: string | undefined;
  /** With `command`, the machines join the registrars' pool. */
  readonly slurm?:
    | (Pick<SlurmOptions, 'elements' | 'options' | 'checkIntervalMs'> &
        (SlurmWorkers | Pick<SlurmOptions, 'command'>))
    | undefined;
}

type Settings = MachineOptions & Pick<RunOptions, 'maxJobs' | 'jobsPerMachine' | 'cpus' | 'tell'>;

/** Whether every job travels through ssh, a pipe or the run's own TLS, to a worker that the run has started. */
export function hasOnlyPrivateMachines({ ssh, slurm }: MachineOptions): boolean {
  return ssh !== undefined || (slurm !== undefined && 'worker' in slurm && slurm.fallback === undefined);
}

/** Whether every login is `:`. */
export function hasOnlyThisMachine({ ssh }: MachineOptions): boolean {
  return ssh?.logins.every(isThisMachine) ?? false;
}

/** The user of the pool whose machines run the jobs. @param client how to reach registrars */
export function poolUserOf(settings: Settings, client: PoolUserOptions): PoolUser {
  const {
    ssh,
    slurm,
    tmpdir,
    maxJobs,
    jobsPerMachine = (cpus: number) => cpus,
    cpus: slotsOfJob = 1,
    tell,
  } = settings;
  if (ssh === undefined && (slurm === undefined || 'command' in slurm)) return new PoolUser(client);
  const pool = new PrivatePool(settings, hasOnlyPrivateMachines(settings) ? undefined : client);
  const slotsOf = (cpus: number): number =>
    maxJobs === undefined
      ? Math.max(1, jobsPerMachine(cpus))
      : slotsOfJob * (maxJobs === Infinity ? maxSlots : maxJobs);
  if (ssh !== undefined) pool.source = new SshHosts(pool, { ...ssh, tmpdir }, slotsOf, tell);
  return pool;
}

/** With ssh, the limits count for each host, as in GNU parallel, and have become its slots. */
export function limitsOfRun({ ssh }: MachineOptions): Pick<RunOptions, 'maxJobs' | 'jobsPerMachine'> {
  return ssh === undefined ? {} : { maxJobs: undefined, jobsPerMachine: undefined };
}

/** @returns gives them back */
export async function machinesFromSlurm(
  run: PoolRun,
  user: PoolUser,
  { slurm, tell, maxJobs = Infinity }: Settings,
): Promise<(() => void) | undefined> {
  if (slurm === undefined) return undefined;
  const waiting = { reason: 'Slurm has not started a machine' };
  const start = 'command' in slurm ? slurm : await invite(slurm, user, waiting);
  const cancel = startInSlurm({
    ...slurm,
    ...start,
    tell,
    isBusy: () => run.state.waiting > 0,
    progress: () => run.state.succeeded + run.state.failed,
    jobs: () => {
      const { total, succeeded, failed, running } = run.state;
      return { running, waiting: Math.min(total - succeeded - failed, maxJobs) - running };
    },
    onWaiting: (reason) => (waiting.reason = reason),
    onError: (error) => run.fail(error),
    onGiveUp: (reason) => {
      if (run.state.running > 0)
        tell(reason); // the pool has other machines
      else run.fail(new RSerPoolError(ErrorCode.noElement, reason));
    },
  });
  return () => {
    // A worker that gets SIGTERM waits for its sessions, and this process cannot close them while scancel runs.
    if (user instanceof PrivatePool) void user.source?.close();
    cancel();
  };
}

/** Opens the private pool for workers that call back. @returns how to start one */
async function invite(
  { worker, listen }: SlurmWorkers,
  pool: PoolUser,
  waiting: { reason: string },
): Promise<Pick<SlurmOptions, 'command' | 'variables'>> {
  if (!(pool instanceof PrivatePool)) throw new TypeError('workers need a private pool');
  const reception = await receiveWorkers(
    listen,
    { leaveLimitMs, idleLimitMs: slurmIdleLimitMs },
    (socket) => {
      const link = new Link(socket, socket);
      pool.admit(link, (name, slots) => {
        link.on('end', () => (waiting.reason = 'the machines of Slurm have left, and others are asked for'));
        return { name, slots };
      });
    },
  );
  pool.source = {
    start: () => undefined,
    isStarting: false,
    expected: [],
    whyNone: () => waiting.reason,
    close: () => {
      reception.close();
      return Promise.resolve();
    },
  };
  return { command: [process.execPath, worker], variables: reception.variables };
}
