// A Slurm cluster whose nodes all run on this host. Its daemons end with the PID namespace of the script `run`.
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '@rserpool/testkit/until';

export const nodeCpus = 4;

/** Runs one of Slurm's commands. @returns its output */
export async function slurm(program: string, ...args: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, { timeout: 60_000 });
  return stdout.trim();
}

/** Jobs of the partition `urgent` preempt all others. Control groups are left alone, because they belong to the host. */
const configuration = (folder: string, nodes: readonly string[]): string => `
ClusterName=test
SlurmctldHost=localhost(127.0.0.1)
SlurmUser=root
AuthInfo=socket=${folder}/munge.socket
StateSaveLocation=${folder}/state
SlurmdSpoolDir=${folder}/spool-%n
SlurmctldPidFile=${folder}/slurmctld.pid
SlurmdPidFile=${folder}/%n.pid
SlurmctldLogFile=${folder}/slurmctld.log
SlurmdLogFile=${folder}/%n.log
MailProg=/bin/true
MpiDefault=none
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SlurmdParameters=config_overrides
PropagatePrioProcess=1
MessageTimeout=60
SchedulerParameters=batch_sched_delay=0,sched_interval=1
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
DefMemPerCPU=100
PreemptType=preempt/partition_prio
PreemptMode=CANCEL
${nodes.map((name, index) => `NodeName=${name} NodeAddr=127.0.0.1 Port=${7000 + index} CPUs=${nodeCpus} RealMemory=4000`).join('\n')}
PartitionName=normal Nodes=ALL Default=YES PriorityTier=1
PartitionName=grace Nodes=ALL PriorityTier=1 GraceTime=20
PartitionName=urgent Nodes=ALL PriorityTier=2 PreemptMode=OFF
`;

/** Afterwards, Slurm's commands in this process reach the cluster. */
export async function startCluster(folder: string, nodes: readonly string[]): Promise<void> {
  const path = (name: string): string => join(folder, name);
  const startDaemon = (program: string, ...args: readonly string[]): void =>
    spawn(program, args, { stdio: 'ignore' }).unref();
  chmodSync(folder, 0o755); // munged demands that everybody can reach its socket
  mkdirSync(path('state'));
  writeFileSync(path('munge.key'), randomBytes(128), { mode: 0o600 });
  writeFileSync(path('slurm.conf'), configuration(folder, nodes));
  process.env['SLURM_CONF'] = path('slurm.conf');
  startDaemon(
    'munged',
    '--foreground',
    `--socket=${path('munge.socket')}`,
    ...['key', 'pid', 'seed', 'log'].map((kind) => `--${kind}-file=${path(`munge.${kind}`)}`),
  );
  await until(() => existsSync(path('munge.socket')));
  startDaemon('slurmctld', '-D');
  // At a low priority, as on a busy node, a job can end between two of Slurm's signals.
  for (const node of nodes) startDaemon('nice', '-n', '15', 'slurmd', '-D', '-N', node);
  await until(
    async () => (await slurm('sinfo', '-h', '-p', 'normal', '-o', '%D %T')) === `${nodes.length} idle`,
  );
}
