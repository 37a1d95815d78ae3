// Installs the packed library beside the frameworks of frameworks/project, in a temporary folder, and runs that project's checks.
// The files that docs/rpc/frameworks.md shows are added to the project. It only reads the build.
// Arguments choose checks: `node test/interop/frameworks/main.ts nest vite`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { filesOn, printingCommandsOn } from './recipes.ts';

/** Only ends what hangs. */
const limitMs = 10 * 60_000;
const root = fileURLToPath(new URL('../../..', import.meta.url));
const source = join(root, 'test/interop/frameworks/project');
const all = readdirSync(join(source, 'checks')).map((file) => basename(file, '.js'));
const folder = mkdtempSync(join(tmpdir(), 'rserpool-frameworks-'));
const project = join(folder, 'project');
const env = { ...process.env, NEXT_TELEMETRY_DISABLED: '1' };

let endRunning = (): void => undefined;
process.on('exit', () => {
  endRunning();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

await run(root, process.execPath, 'scripts/npm-packages.ts', join(folder, 'npm'));
await run(folder, 'npm', 'pack', '--silent', './npm/rserpool');
cpSync(source, project, { recursive: true, filter: (path) => basename(path) !== 'node_modules' });
for (const [name, code] of filesOn('rpc/frameworks.md')) {
  const path = join(project, name);
  const patient = `./${relative(dirname(path), join(project, 'lib/patient.js'))}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, code.replace("from 'rserpool/rpc'", `from '${patient}'`));
}
writeFileSync(join(project, 'commands.json'), JSON.stringify(printingCommandsOn('rpc/frameworks.md')));
await run(project, 'npm', 'ci', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund');
// Not by npm, which might ask the registry for other versions than the locked ones.
const installed = join(project, 'node_modules/rserpool');
const tarball = readdirSync(folder).find((name) => name.endsWith('.tgz')) ?? '';
mkdirSync(installed);
await run(installed, 'tar', '-xf', join(folder, tarball), '--strip-components=1');

for (const name of process.argv.length > 2 ? process.argv.slice(2) : all) {
  await run(project, process.execPath, `checks/${name}.js`);
  console.log(`${name}: passed`);
}

/** The program gets a process group, so that nothing that it has started outlives it. */
async function run(cwd: string, program: string, ...args: string[]): Promise<void> {
  const child = spawn(program, args, { cwd, env, detached: true, stdio: ['ignore', 'inherit', 'inherit'] });
  endRunning = () => {
    endRunning = () => undefined;
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // the group is empty
    }
  };
  const [code] = (await once(child, 'exit', { signal: AbortSignal.timeout(limitMs) })) as unknown[];
  endRunning();
  if (code !== 0) throw new Error(`${basename(program)} ${args.join(' ')} has failed`);
}
