import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { CliProcess } from '@rserpool/testkit/cli-process';
import type { Machine } from '@rserpool/testkit/lan';
import { within } from '@rserpool/testkit/two-networks';

export interface JobPair {
  readonly element: CliProcess;
  /** Starts `rserpool run` on the client, in the folder. */
  readonly run: (...args: readonly string[]) => CliProcess;
}

/** Starts a registrar and an element that runs the jobs of another machine. Both keep their files in the folder. */
export async function jobPair(server: Machine, client: Machine, folder: string): Promise<JobPair> {
  const key = join(folder, 'key');
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  await server.run('registrar', '--asap', '0.0.0.0', '--json').event('ready');
  const registrar = ['--registrar', server.address];
  const element = server.runWith(
    { HOME: folder, TMPDIR: folder },
    'serve',
    'scripting',
    '--json',
    '--allow',
    `${key}.pub`,
    ...registrar,
  );
  await element.event('ready');
  const inFolder = [...within(client), 'env', '-C', folder, `HOME=${folder}`];
  return {
    element,
    run: (...args) => new CliProcess(['run', '--sign', key, ...registrar, ...args], { within: inFolder }),
  };
}
