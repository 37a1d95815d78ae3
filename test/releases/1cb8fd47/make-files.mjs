// How the folder `files` was made, once, by the built release: node make-files.mjs ~/.cache/rserpool/releases/1cb8fd47 FOLDER
// All keys in it are for these tests only.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [release, folder] = process.argv.slice(2);
const load = (name, file = 'index') => import(join(release, 'packages', name, 'dist', `${file}.js`));
const { connect, nodeCookieCrypto, readAccessFile, Registrar, serve } = await load('rserpool');
const command = join(release, 'packages/cli/bin/rserpool.js');
const write = (file, value) => writeFileSync(file, `${JSON.stringify(value, undefined, 2)}\n`);
process.chdir(folder);

// Key folders, each as one file. Only the clock is false: certificates begin in 2025, and last a century longer.
const clock = `
  const start = Date.UTC(2025, 0), century = Date.UTC(2125, 0) - start, Real = Date;
  Real.now = () => start;
  globalThis.Date = new Proxy(Real, {
    construct: (_, args) => args[0] > start && args[0] < start + century ? new Real(args[0] + century) : new Real(...args),
  });`;
const withClock = ['--import', `data:text/javascript,${encodeURIComponent(clock)}`];
const keys = (...args) => execFileSync(process.execPath, [...withClock, command, 'keys', ...args]);
const filesOf = (top) => {
  const paths = readdirSync(top, { recursive: true }).filter((path) => statSync(join(top, path)).isFile());
  return Object.fromEntries(paths.sort().map((path) => [path, readFileSync(join(top, path), 'utf8')]));
};
keys('--pool', 'carts', '--pool', 'gift cards', '--pool', 'orders-*');
write('keys.json', filesOf('keys'));

// An access file as an editor on Windows saves it.
const rules = [
  '# identity  role  pools',
  'version 1',
  'main\tregistrar',
  'shop serve orders, "gift #1" carts-* # ours',
];
const more = ['shop use größe', 'spiffe://example.org/web use *', 'admin operate'];
writeFileSync('access.txt', `\ufeff${[...rules, ...more].join('\r\n')}`);
readAccessFile('access.txt');

// Tokens, with the idempotency key that the first call after each gets.
class Cart {
  fill(fields) {
    Object.assign(this, fields);
  }
  nextKey(_, { key }) {
    return key;
  }
}
const home = { city: 'Tromsø 🏠' };
const rich = {
  at: new Date('2024-02-29T12:00:00.123Z'),
  prices: new Map([[{ sku: 1 }, new Set([2n ** 70n, -1n])]]),
  bytes: [Buffer.from([0, 255]), Uint8Array.of(1, 2), Uint8Array.of(3).buffer],
  numbers: [NaN, Infinity, -Infinity, 0.1],
  gaps: { missing: undefined, list: [undefined, null] },
  addresses: { billing: home, shipping: home },
  home,
};
const plain = { items: ['tea', 'line\nbreak'], at: '2024-02-29T12:00:00.123Z' };
async function tokenOf(state, { key, keyFolder }) {
  const as = (identity) => (keyFolder ? { credential: join(keyFolder, identity) } : {});
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...as('registrar') });
  const registrars = [registrar.asapAddress];
  const server = await serve('carts', Cart, { registrars, key, ...as('server') });
  const carts = connect('carts', { registrars, ...as('client') });
  const cart = carts.session();
  await cart.fill(state);
  const token = await cart.save();
  const made = { token, savedAtMs: Date.now(), nextKey: await carts.session({ from: token }).nextKey() };
  await carts.close();
  await server.drain();
  await registrar.stop();
  return made;
}
write('tokens.json', {
  rich: await tokenOf(rich, { key: '5e'.repeat(32) }),
  keyless: await tokenOf(plain, {}),
  credential: await tokenOf(plain, { keyFolder: 'keys' }),
});

keys('--rotate', 'authority');
keys('--rotate', 'state-key');
keys('--rotate', 'state-key');
write('keys-in-rotation.json', filesOf('keys'));
rmSync('keys', { recursive: true });

// Cookies in parts, as a server seals them, and as a client joins them and fills them in.
const { SealedCookies } = await load('core');
const { join: joined, nameOf } = await load('core', 'session/sealed-cookie-format');
const { withPublicPart } = await load('core', 'session/parted-cookie-format');
const seal = new SealedCookies({
  crypto: nodeCookieCrypto,
  keys: new Map([[7, new Uint8Array(32).fill(7)]]),
  sealingKeyId: 7,
  wallClockMs: () => 1.79e12,
});
const sealed = (sequence, parts, whole) => {
  const bytes = Object.fromEntries(Object.entries(parts).map(([name, text]) => [name, Buffer.from(text)]));
  return seal.sealParts(bytes, 'Pool', { sessionId: 2n ** 63n + 5n, sequence }, whole && nameOf(whole));
};
const whole = sealed(3, { private: 'account', immutable: 'title', public: 'start' });
const cookies = {
  whole,
  'filled in': withPublicPart(whole, Buffer.from('middle')),
  'new private part': joined(whole, sealed(4, { private: 'other', public: 'start' }, whole)),
  'new immutable part': joined(whole, sealed(4, { immutable: 'sequel', public: 'end' }, whole)),
};
for (const name in cookies) cookies[name] = Buffer.from(cookies[name]).toString('base64');
write('cookies-in-parts.json', cookies);

// A sweep whose second job fails, with its results in each form.
const start = async (line) => {
  const child = spawn(process.execPath, [command, ...line.split(' '), '--json']);
  process.once('exit', () => child.kill());
  return JSON.parse(String((await once(child.stdout, 'data'))[0]).split('\n')[0]);
};
const { asap } = await start('registrar --asap 127.0.0.1:0 --enrp 127.0.0.1:0');
await start(`serve scripting --registrar ${asap}`);
const job = 'echo {word}\ntest {word} != second || test -n "$MENDED"';
const values = [':::', 'word', 'a/b, "c"', 'second', '=1', ':::', 'size', '-5'];
for (const results of ['table.csv', 'table.json', 'tree']) {
  const files = ['--results', results, '--joblog', `${results}.joblog`];
  const line = ['run', '--registrar', asap, '-j', '1', '--header', ':', ...files, job, ...values];
  spawnSync(process.execPath, [command, ...line], { stdio: 'inherit' });
}
write('tree.json', filesOf('tree')); // Git on Windows refuses some of its names
rmSync('tree', { recursive: true });

// A store of runs.
const study = 'sim run --vary policy=round-robin,least-used --set measuredMs=60000 --repetitions 1';
execFileSync(process.execPath, [
  command,
  ...study.split(' '),
  '--store',
  'runs.jsonl',
  '--output',
  'figures',
]);
rmSync('figures', { recursive: true });
process.exit();
