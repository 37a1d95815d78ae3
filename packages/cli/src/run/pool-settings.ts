import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { RunJobsOptions } from '@rserpool/run';
import { wrongOption } from '../settings/option-file.ts';
import { optionTexts } from '../settings/read-settings.ts';
import { inGroup, integer, type SettingValues, text } from '../settings/setting.ts';
import { clientOptions, clientSettings, elementSettings } from '../settings/shared-settings.ts';

/** How a command that sends jobs gets its machines. */
export const poolSettings = {
  sign: text('<key>', 'your SSH key; other machines run only jobs with a signature that they know'),
  ...inGroup('Slurm', {
    slurm: integer('<n>', 'get machines from Slurm: up to this many, until the run is over; needs --sign', {
      min: 1,
    }),
    slurmOptions: text('<options>', "options for sbatch: '-p short -t 2:00:00 -c 8'"),
    slurmCredential: text('<folder>', 'with --credential: one for the machines, with the role serve'),
  }),
  ...clientSettings,
};

type PoolValues = SettingValues<typeof poolSettings>;

/** @throws CommandError usage */
export function poolOptions(
  values: PoolValues,
  pool: string,
): Pick<RunJobsOptions, 'pool' | 'client' | 'sign' | 'slurm'> {
  return { pool, client: clientOptions(values, 'connects'), sign: values.sign, slurm: slurmOf(values, pool) };
}

function slurmOf(values: PoolValues, pool: string): RunJobsOptions['slurm'] {
  const { slurm, slurmOptions = '', sign } = values;
  if (slurm === undefined) return undefined;
  const allow = resolve(`${sign?.replace(/\.pub$/, '') ?? ''}.pub`);
  if (sign === undefined || !existsSync(allow))
    throw wrongOption('--slurm', 'expected also --sign with an SSH key that has its .pub file beside it');
  if (values.registrar.length === 0 && !values.announce)
    throw wrongOption('--slurm', 'expected also --registrar with an address that the cluster can reach');
  if (values.credential !== undefined && values.slurmCredential === undefined)
    throw wrongOption('--slurm', 'expected also --slurm-credential, because machines need the role serve');
  const shared = Object.fromEntries(
    Object.entries(values).filter(
      ([name]) => Object.hasOwn(clientSettings, name) && Object.hasOwn(elementSettings, name),
    ),
  );
  const command = [process.execPath, resolve(process.argv[1] ?? ''), 'serve', 'scripting'];
  command.push(
    ...optionTexts({
      ...shared,
      pool,
      allow,
      credential: values.slurmCredential,
      label: values.requireLabel,
    }),
  );
  return { elements: slurm, options: slurmOptions, command };
}
