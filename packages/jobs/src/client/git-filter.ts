import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { messageOf } from '@rserpool/runtime';
import { failureOf, runProcessSync } from '@rserpool/runtime/child-process';

/**
 * Tells whether git keeps a file or folder. It asks the innermost repository around each, so submodules and the targets of links have their own
 * rules. Outside of repositories everything is kept.
 * @returns throws an Error if git cannot say for sure
 */
export function gitFilter(): (realPath: string) => boolean {
  const byFolder = new Map<string, ReadonlySet<string> | undefined>();
  const keptAround = (folder: string): ReadonlySet<string> | undefined => {
    if (byFolder.has(folder)) return byFolder.get(folder);
    const outside = (): ReadonlySet<string> | undefined =>
      dirname(folder) === folder ? undefined : keptAround(dirname(folder));
    const kept = isRepository(folder) ? keptIn(folder) : outside();
    byFolder.set(folder, kept);
    return kept;
  };
  return (path) => keptAround(dirname(path))?.has(path.normalize()) ?? true;
}

export const isRepository = (folder: string): boolean => existsSync(join(folder, '.git'));

/** @throws Error if git cannot say for sure */
function filesIn(repository: string): readonly string[] {
  // In a hook, these name another repository.
  const env = {
    ...process.env,
    GIT_DIR: undefined,
    GIT_WORK_TREE: undefined,
    GIT_INDEX_FILE: undefined,
    LC_ALL: 'C',
  };
  const args = ['-C', repository, 'ls-files', '--cached', '--others', '--exclude-standard', '-z'];
  try {
    const result = runProcessSync('git', args, { env });
    // If it cannot read a file with rules, it only warns.
    if (result.exitCode !== 0 || result.stderr.includes('unable to access'))
      throw new Error(failureOf(result));
    return result.stdout.split('\0');
  } catch (cause) {
    throw new Error(`git cannot say what it ignores in ${repository}: ${messageOf(cause)}`, { cause });
  }
}

/** Files, and the folders around them. */
function keptIn(repository: string): ReadonlySet<string> {
  const kept = new Set([repository.normalize()]);
  for (const name of filesIn(repository))
    for (
      let path = join(repository, name.replace(/\/$/, '')).normalize();
      !kept.has(path);
      path = dirname(path)
    )
      kept.add(path);
  return kept;
}
