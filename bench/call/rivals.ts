// Installs and loads the packages of rivals/package.json, and PostgreSQL from conda-forge.
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

const source = join(import.meta.dirname, 'rivals');
const version = hash('sha256', readFileSync(join(source, 'package-lock.json'))).slice(0, 8);
const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
export const rivalsFolder = join(cache, 'rserpool', `rivals-${version}`);
/** Resolves names from that folder. It is written last, so it also marks a complete installation. */
const loader = join(rivalsFolder, 'load.mjs');

export async function loadRival(name: string): Promise<unknown> {
  const { load } = (await import(loader)) as { load: typeof loadRival };
  return load(name);
}

export function installRivals(): void {
  const run = (program: string, ...args: string[]): unknown =>
    execFileSync(program, args, { cwd: rivalsFolder, stdio: ['ignore', 'ignore', 'inherit'] });
  if (existsSync(loader)) return;
  cpSync(source, rivalsFolder, { recursive: true });
  run('npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund');
  run(
    'micromamba',
    'create',
    '-qy',
    '-p',
    join(rivalsFolder, 'postgres'),
    '-c',
    'conda-forge',
    'postgresql=18',
  );
  writeFileSync(loader, 'export const load = (name) => import(name);');
}
