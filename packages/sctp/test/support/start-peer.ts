import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { onTestFinished } from 'vitest';

/** A `peer-process.mjs`, killed when the test is over. */
export function startPeer(...args: readonly (string | number)[]): Subprocess {
  const script = fileURLToPath(new URL('peer-process.mjs', import.meta.url));
  const child = new Subprocess([process.execPath, script, ...args.map(String)], { stderr: 'inherit' });
  onTestFinished(() => child.kill('SIGKILL'));
  return child;
}
