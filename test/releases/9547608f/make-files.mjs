// How a part of the folder `files` was made, once, by the built release: node make-files.mjs ~/.cache/rserpool/releases/9547608f FOLDER
// ../README.md says where the other files come from. All keys in it are for these tests only.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [release, folder] = process.argv.slice(2);
const { connect, Registrar, serve, silent } = await import(
  join(release, 'packages/rserpool/dist/rpc/index.js')
);
const command = join(release, 'packages/cli/bin/rserpool.js');
const write = (file, value) => writeFileSync(file, `${JSON.stringify(value, undefined, 2)}\n`);
process.chdir(folder);

// A key folder, as one file. Only the clock is false: certificates begin in 2025, and last a century longer.
const clock = `
  const start = Date.UTC(2025, 0), century = Date.UTC(2125, 0) - start, Real = Date;
  Real.now = () => start;
  globalThis.Date = new Proxy(Real, {
    construct: (_, args) => args[0] > start && args[0] < start + century ? new Real(args[0] + century) : new Real(...args),
  });`;
const withClock = ['--import', `data:text/javascript,${encodeURIComponent(clock)}`];
execFileSync(process.execPath, [...withClock, command, 'keys', '--pool', 'carts']);
const paths = readdirSync('keys', { recursive: true }).filter((path) =>
  statSync(join('keys', path)).isFile(),
);
const keyFiles = paths.sort().map((path) => [path, readFileSync(join('keys', path), 'utf8')]);
write('keys.json', Object.fromEntries(keyFiles));

// A token with that folder's state key.
class Cart {
  fill(fields) {
    Object.assign(this, fields);
  }
}
const plain = { items: ['tea', 'line\nbreak'], at: '2024-02-29T12:00:00.123Z' };
const localPorts = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
const as = (identity) => ({ log: silent, credential: join('keys', identity) });
const registrars = [(await Registrar.start({ ...localPorts, ...as('registrar') })).asapAddress];
await serve('carts', Cart, { registrars, methods: ['fill'], ...as('server') });
const cart = connect('carts', { registrars, ...as('client') }).session();
await cart.fill(plain);
write('tokens.json', { credential: { token: await cart.save() } });
rmSync('keys', { recursive: true });

// Named sessions. The release runs its own copy of the program.
const recorder = join(release, 'test/releases/named-sessions/record.ts');
writeFileSync('named-sessions.json', execFileSync(process.execPath, [recorder]));

// A sweep with input files, whose second job fails.
const registrar = await Registrar.start({ ...localPorts, log: silent });
const machine = spawn(process.execPath, [
  command,
  'serve',
  'scripting',
  '--json',
  '--registrar',
  registrar.asapAddress,
]);
await once(machine.stdout, 'data');
const inputs = ['a.txt', 'b.txt', 'c.txt'];
for (const name of inputs) writeFileSync(name, `${name}\n`);
const sweep = `run --registrar ${registrar.asapAddress} -j 1 --joblog sweep.joblog --results sweep.csv --transfer-file {}`;
const job = ['cat {}; test {} != b.txt || test -n "$MENDED"', ':::', ...inputs];
await once(spawn(process.execPath, [command, ...sweep.split(' '), ...job], { stdio: 'inherit' }), 'exit');
machine.kill('SIGKILL');

// A store of runs.
const study = 'sim run --vary policy=round-robin,least-used --set measuredMs=60000 --repetitions 1';
spawnSync(process.execPath, [command, ...study.split(' '), '--store', 'runs.jsonl', '--output', 'figures']);
rmSync('figures', { recursive: true });
process.exit();
