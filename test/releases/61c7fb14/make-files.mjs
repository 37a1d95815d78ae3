// How a part of the folder `files` was made, once, by the built release: node make-files.mjs ~/.cache/rserpool/releases/61c7fb14 FOLDER
// ../README.md says where the other files come from. All keys in it are for these tests only.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [release, folder] = process.argv.slice(2);
const library = await import(join(release, 'packages/rserpool/dist/index.js'));
const { connect, PoolElement, PoolUser, Registrar, serve, silent } = library;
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

// Tokens of the entry point `rserpool`, with the idempotency key that the first call after each gets.
class Cart {
  fill(fields) {
    Object.assign(this, fields);
  }
  nextKey(_, { key }) {
    return key;
  }
}
const plain = { items: ['tea', 'line\nbreak'], at: '2024-02-29T12:00:00.123Z' };
const localPorts = { asap: '127.0.0.1:0', enrp: '127.0.0.1:0' };
async function tokenOf({ key, keyFolder, compatibility }) {
  const as = (identity) => ({ log: silent, ...(keyFolder && { credential: join(keyFolder, identity) }) });
  const registrar = await Registrar.start({ ...localPorts, ...as('registrar') });
  const common = { registrars: [registrar.asapAddress], compatibility };
  const server = await serve('carts', Cart, { ...common, key, ...as('server') });
  const carts = connect('carts', { ...common, ...as('client') });
  const cart = carts.session();
  await cart.fill(plain);
  const token = await library.saveSession(cart);
  const made = { token, savedAtMs: Date.now(), nextKey: await carts.session({ from: token }).nextKey() };
  await carts.close();
  await server.drain();
  await registrar.stop();
  return made;
}
const key = '5e'.repeat(32);
write('tokens.json', {
  keyless: await tokenOf({}),
  credential: await tokenOf({ keyFolder: 'keys' }),
  'compatibility 0.1': await tokenOf({ key, compatibility: '0.1' }),
  'compatibility 0.2': await tokenOf({ key, compatibility: '0.2' }),
});
rmSync('keys', { recursive: true });

// Tokens of sessions with commits, after the messages 'a', 'b' and 'c'.
const registrar = await Registrar.start({ ...localPorts, log: silent });
const network = { registrars: [registrar.asapAddress], log: silent };
async function commitTokenOf(cookies, positionOf) {
  async function append(served) {
    let letters = '';
    for await (const message of served)
      await served.commit(message, { state: Buffer.from((letters += message.text())) });
  }
  const options = { pool: 'letters', commits: true, resumable: true, cookies, serve: append };
  const server = await PoolElement.register({ ...network, ...options });
  const session = await new PoolUser(network).openSession('letters', { commits: true });
  for (const [index, letter] of [...'abc'].entries())
    await session.send(letter, { position: positionOf(index + 1) });
  await session.close();
  await server.deregister();
  return session.save();
}
const cookieKeys = { keys: new Map([[7, new Uint8Array(32).fill(7)]]), sealingKeyId: 7 };
write('commit-tokens.json', {
  encrypted: await commitTokenOf({ ...cookieKeys, encrypt: true }, (count) => count),
  signed: await commitTokenOf({ ...cookieKeys, encrypt: false }, (count) => `größe ${count}`),
});

// A sweep with input files, whose second job fails.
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
