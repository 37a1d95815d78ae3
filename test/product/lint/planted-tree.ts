import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const repository = join(import.meta.dirname, '../../..');
const configuration = [
  '.dependency-cruiser.cjs',
  '.oxlintrc.json',
  'scripts/lint-rules.js',
  'tsconfig.base.json',
  'tsconfig.json',
];

/**
 * Runs a linter in a temporary tree that has the repository's configuration and the given files.
 * @param files their texts, by their paths
 * @returns the linter's JSON output
 */
export function lintPlanted(
  files: Readonly<Record<string, string>>,
  linter: string,
  args: readonly string[],
): unknown {
  const cwd = mkdtempSync(join(tmpdir(), 'rserpool-lint-'));
  try {
    for (const path of configuration) cpSync(join(repository, path), join(cwd, path));
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), text);
    }
    const env = {
      ...process.env,
      PATH: `${join(repository, 'node_modules/.bin')}:${process.env['PATH'] ?? ''}`,
    };
    const { stdout, stderr, error } = spawnSync(linter, args, { cwd, env, encoding: 'utf8' });
    if (error !== undefined) throw error;
    if (!stdout.startsWith('{')) throw new Error(`${linter} failed: ${stdout}${stderr}`);
    return JSON.parse(stdout);
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
