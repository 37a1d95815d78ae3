import { execFileSync } from 'node:child_process';
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const programs = fileURLToPath(new URL('programs', import.meta.url));

/**
 * Makes a user's project in an empty folder: the tarball, installed, and the programs of the trial.
 * @param source a tarball, or a checkout in which `npm run build:packages` has run
 */
export async function install(folder: string, source = root): Promise<void> {
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' }).trim();
  let tarball = resolve(source);
  if (statSync(tarball).isDirectory()) {
    const built = join(tarball, 'dist/npm/rserpool');
    if (!existsSync(built)) throw new Error(`${built} is missing: run 'npm run build:packages' there`);
    // `npm run trial` holds this lock while it builds, so that runs can start side by side.
    tarball = `./${run('flock', join(root, 'package.json'), 'npm', 'pack', '--silent', built)}`;
  }
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  run('npm', 'install', '--offline', '--no-audit', '--no-fund', tarball);
  await build({
    entryPoints: [
      'chain-client',
      'chain-server',
      'client',
      'collector',
      'monitor',
      'server',
      'partition-client',
      'partition-registrar',
      'partition-server',
    ].map((name) => join(programs, `${name}.ts`)),
    ...{ outdir: folder, bundle: true, platform: 'node', format: 'esm' },
    plugins: [
      {
        name: 'observed shop',
        setup: (bundler) =>
          bundler.onResolve({ filter: /^rserpool(\/|$)/ }, ({ path, importer }) =>
            importer.startsWith(programs)
              ? { path, external: true }
              : { path: join(programs, 'observed.ts') },
          ),
      },
    ],
  });
}
