// `resolve --all` prints a pool of exactly 128 servers in full and without a warning, prints a small pool in the order
// of its policy, and moves later selections (round robin, degradation) just as 0.7.0 did.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { PoolElement, Registrar } from 'rserpool';

const registrar = await Registrar.start({
  asap: 'tcp://127.0.0.1:0',
  enrp: 'tcp://127.0.0.1:0',
  checkAddresses: false,
});
const registrars = [registrar.asapAddress];
let elementId = 0;
const add = (pool, service, policy) =>
  PoolElement.register({ pool, service, policy, registrars, elementId: ++elementId, timeoutMs: 60_000 });
async function resolve(...options) {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    process.argv[2],
    'resolve',
    ...options,
    '--registrar',
    registrars[0],
    '--timeout',
    '60s',
  ]);
  const lines = stdout.trim().split('\n');
  const shown =
    lines.length > 8
      ? `${lines.length} lines, ${new Set(lines).size} different, first ${lines[0]}`
      : lines.join(' ');
  console.log(`resolve ${options.join(' ')}: ${shown}; stderr ${JSON.stringify(stderr)}`);
}

for (let i = 1; i <= 128; i++) await add('turns', `tcp:10.0.0.${i}:80`, { name: 'round-robin' });
for (let i = 1; i <= 3; i++)
  await add('loads', `tcp:10.0.1.${i}:80`, {
    name: 'least-used-degradation',
    load: 0.14 - i / 100,
    degradation: 0.05,
  });

await resolve('turns', '--all');
await resolve('turns');
await resolve('loads', '--all');
await resolve('loads');
process.exit();
