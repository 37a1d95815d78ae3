import { serveScripting } from '@rserpool/run';
import type { ServiceOptions } from '@rserpool/services';
import type { PoolElement } from 'rserpool';
import { flag, inGroup, integer, type SettingValues, text } from '../settings/setting.ts';

/** Options of `rserpool serve scripting`. */
export const scriptingSettings = inGroup('Scripting', {
  allow: text(
    '<file>',
    'SSH keys whose jobs may run here, one in each line as in authorized_keys (default: only programs on this machine can send jobs)',
  ),
  allowUnsigned: flag(
    "run the jobs of everybody who can reach this machine, also of RSPLIB's scriptingclient, which cannot sign",
  ),
  jobs: integer('<n>', 'jobs at the same time (default: the number of cores)', { min: 1 }),
});

export function scriptingService(
  options: ServiceOptions,
  { allow, allowUnsigned, jobs }: SettingValues<typeof scriptingSettings>,
): Promise<PoolElement> {
  // Its limit is the number of jobs.
  return serveScripting({ ...options, maxSessions: undefined, allow, allowUnsigned, jobs });
}
