import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseHostAndPort } from '@rserpool/pool/internal';
import { hasOnlyPrivateMachines, readLogins, type RunJobsOptions } from '@rserpool/jobs';
import { wrongOption } from '../settings/option-file.ts';
import { optionTexts } from '../settings/read-settings.ts';
import {
  flag,
  inGroup,
  integer,
  parsed,
  type SettingValues,
  text,
  texts,
  timerDuration,
} from '../settings/setting.ts';
import { clientOptions, clientSettings, elementSettings } from '../settings/shared-settings.ts';
import { isUnderNohup } from './nohup.ts';
import { muteVariables } from './mute-ssh.ts';

/** Written by scripts/bundle.ts. The path is the same from the source, from the bundle, and in the installed package. */
const workerPath = (): string => fileURLToPath(new URL('../../dist/bundle/job-worker.cjs', import.meta.url));

/** How a command that sends jobs gets its machines. */
export const poolSettings = {
  sign: text(
    '<key>',
    "file with your SSH key, which signs the jobs; a pool's machines need its public key in --allow",
  ),
  ...inGroup('SSH', {
    sshlogin: {
      ...texts(
        '<logins>',
        "run jobs on these hosts, which need only sshd: host,user@host:22,'ssh -J gate host'. 4/host counts as four CPUs, and : is this machine. Host groups and passwords are refused",
      ),
      short: 'S',
      repeatable: false, // the environment variable holds one list, which may have spaces
    },
    sshloginfile: texts(
      '<file>',
      'like -S, with a login in each line and # comments, read once; - is standard input, and .. is ~/.parallel/sshloginfile',
    ),
    ssh: text('<command>', 'use this instead of ssh (default: $PARALLEL_SSH, or ssh)'),
    sshNode: text(
      '<path>',
      'where the hosts have Node.js (default: the first that is new enough in their PATH, nvm or conda; a host without any gets this one, in ~/.cache/rserpool or else in its temporary folder)',
    ),
    sshdelay: timerDuration('<seconds>', 'least time between two logins', { minMs: 0 }),
  }),
  ...inGroup('Slurm', {
    slurm: integer(
      '<n>',
      "get machines from Slurm: up to this many, while there are jobs for them. The run gives up after three rounds of machines without a finished job. With --registrar and --sign it also uses the registrar's pool, which a node joins if it cannot reach the run",
      {
        min: 1,
      },
    ),
    slurmOptions: text(
      '<options>',
      "options for sbatch: '-p short -t 2:00:00 -c 8'. Each machine is one node, so -N is left out",
    ),
    slurmListen: parsed(
      '<host:port>',
      'where the machines connect to this run, with TLS (default: a free port at all addresses)',
      (given) => parseHostAndPort(given, { host: '', port: 0 }),
    ),
    slurmCredential: text(
      '<folder>',
      'with --sign and --credential: a credential with the role serve, for machines that cannot reach this run',
    ),
    insecure: flag(
      "with --sign and without TLS: machines that cannot reach this run join the registrars' open pool",
    ),
  }),
  ...clientSettings,
};

type PoolValues = SettingValues<typeof poolSettings>;

/** Whether the command gets machines of its own. */
export function bringsMachines(values: Pick<PoolValues, 'slurm' | 'sshlogin' | 'sshloginfile'>): boolean {
  return values.slurm !== undefined || usesSsh(values);
}

export const usesSsh = (values: Pick<PoolValues, 'sshlogin' | 'sshloginfile'>): boolean =>
  values.sshlogin.length + values.sshloginfile.length > 0;

/** Reads the files of logins. @throws CommandError usage; RSerPoolError invalid-argument */
export function poolOptions(
  values: PoolValues,
  pool: string,
): Pick<RunJobsOptions, 'pool' | 'client' | 'sign' | 'slurm' | 'ssh'> {
  const common = { pool, ssh: sshOf(values), slurm: slurmOf(values, pool) } as const;
  if (hasOnlyPrivateMachines(common)) return common;
  return { ...common, client: clientOptions(values, 'connects'), sign: values.sign };
}

function sshOf({ sshlogin, sshloginfile, ssh, sshNode, sshdelay, slurm }: PoolValues): RunJobsOptions['ssh'] {
  if (sshlogin.length + sshloginfile.length === 0) return undefined;
  if (slurm !== undefined) throw wrongOption('--slurm', 'cannot be used with -S or --sshloginfile');
  const command = [ssh, process.env['PARALLEL_SSH']].find(Boolean);
  const logins = readLogins(sshlogin, sshloginfile);
  return {
    logins,
    worker: workerPath(),
    command,
    node: sshNode,
    delayMs: sshdelay,
    mute: muteVariables,
    ignoresHangUp: isUnderNohup(),
  };
}

function slurmOf(values: PoolValues, pool: string): RunJobsOptions['slurm'] {
  const { slurm, slurmOptions = '', slurmListen } = values;
  if (slurm === undefined) return undefined;
  return {
    elements: slurm,
    options: slurmOptions,
    worker: workerPath(),
    listen: slurmListen,
    fallback: elementCommand(values, pool),
  };
}

/** Makes a machine join the registrars' pool. Undefined without the options that this needs. */
function elementCommand(values: PoolValues, pool: string): readonly string[] | undefined {
  const { sign, registrar, announce, credential, slurmCredential, requireLabel: label } = values;
  const allow = resolve(`${sign?.replace(/\.pub$/, '') ?? ''}.pub`);
  if (sign === undefined || !existsSync(allow) || (registrar.length === 0 && !announce)) return undefined;
  if (credential !== undefined && slurmCredential === undefined) return undefined;
  const shared = Object.fromEntries(
    Object.entries(values).filter(
      ([name]) => Object.hasOwn(clientSettings, name) && Object.hasOwn(elementSettings, name),
    ),
  );
  const options = optionTexts(
    {
      ...shared,
      pool,
      allow,
      credential: slurmCredential,
      label,
      insecure: values.insecure,
    },
    elementSettings,
  );
  return [process.execPath, resolve(process.argv[1] ?? ''), 'serve', 'scripting', ...options];
}
