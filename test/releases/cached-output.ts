import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '@rserpool/testkit/releases';

const cache = join(cacheFolder, 'release-outputs');

/**
 * Calls `verify` with what a program prints on a release. A release never changes, so an output that has passed once is reused until Node or
 * one of the inputs changes.
 * @param inputs identify the release and the program
 */
export async function verifyCachedOutput(
  inputs: readonly unknown[],
  run: () => Promise<unknown>,
  verify: (output: unknown) => void,
): Promise<void> {
  const hash = createHash('sha256').update(JSON.stringify([process.version, ...inputs]));
  const path = join(cache, `${hash.digest('hex')}.json`);
  if (existsSync(path)) {
    verify(JSON.parse(readFileSync(path, 'utf8')));
    return;
  }
  const output = await run();
  verify(output);
  mkdirSync(cache, { recursive: true });
  writeFileSync(path, JSON.stringify(output));
}
