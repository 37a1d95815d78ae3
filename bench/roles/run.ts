// CPU time of a handle resolution with roles and labels, against one over mutual TLS without them. All take turns in one run.
//   npx tsc -b packages && node bench/roles/run.ts [--short]
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import type { NetworkOptions, PoolUserOptions } from 'rserpool';
import { cpuMs, median } from '../measures.ts';

const rounds = process.argv.includes('--short') ? 8 : 600;
const resolutionsPerTurn = 25;
const servers = 10;
let poolCount = 0;

const keys = mkdtempSync(join(tmpdir(), 'rserpool-bench-'));
execFileSync(process.execPath, [
  fileURLToPath(new URL('../../packages/cli/bin/rserpool.js', import.meta.url)),
  'keys',
  keys,
]);

function withRoles(identity: string): NetworkOptions {
  return { credential: join(keys, identity), scope: 'production' };
}

function withTlsOnly(identity: string): NetworkOptions {
  const [certificate, key, ca] = ['tls.crt', 'tls.key', 'ca.crt'].map((name) => join(keys, identity, name));
  return { tlsFiles: { certificate, key, ca, clientCertificates: true, serverName: 'registrar' } };
}

/** Every answer lists all servers, so that labels save nothing. */
async function startPool(what: string, as: typeof withRoles, options: PoolUserOptions = {}) {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...as('registrar') });
  poolCount++;
  const registrars = [registrar.asapAddress];
  for (let index = 1; index <= servers; index++) {
    const labels = as === withRoles ? { track: 'stable', zone: index % 2 === 0 ? 'a' : 'b' } : {};
    await PoolElement.register({
      pool: 'orders',
      service: `tcp:${index}`,
      elementId: index + servers * poolCount,
      labels,
      registrars,
      ...as('server'),
    });
  }
  return { what, user: new PoolUser({ registrars, ...as('client'), ...options }), turnsMs: [] as number[] };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

const baseline = await startPool('TLS', withTlsOnly);
const pools = [
  baseline,
  await startPool('TLS again', withTlsOnly),
  await startPool('roles, scope, labelled servers', withRoles),
  await startPool('and a required label', withRoles, { requireLabels: { track: 'stable' } }),
  await startPool('and a preferred label', withRoles, { preferLabels: { zone: 'a' } }),
];
for (let round = 0; round < rounds; round++) {
  // In a fixed order, garbage collections would keep hitting the same one.
  const shuffled = pools
    .map((pool) => ({ ...pool, place: Math.random() }))
    .sort((one, other) => one.place - other.place);
  for (const { user, turnsMs } of shuffled) {
    const startMs = cpuMs();
    for (let count = 0; count < resolutionsPerTurn; count++) await user.resolve('orders');
    if (round >= rounds / 4) turnsMs.push(cpuMs() - startMs);
  }
}
for (const { what, turnsMs } of pools) {
  const cpuMicroseconds = Math.round((1_000 * median(turnsMs)) / resolutionsPerTurn);
  const ratio = median(turnsMs.map((ms, turn) => ms / (baseline.turnsMs[turn] ?? NaN)));
  // The median leaves out garbage collections. The sum has them, and more noise.
  const ratioOfSums = sum(turnsMs) / sum(baseline.turnsMs);
  console.log(
    JSON.stringify({
      bench: 'roles',
      what,
      cpuMicroseconds,
      ratio: Number(ratio.toFixed(3)),
      ratioOfSums: Number(ratioOfSums.toFixed(3)),
    }),
  );
}
rmSync(keys, { recursive: true });
process.exit(0);
