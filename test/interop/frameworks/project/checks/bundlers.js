// Bundlers take the library without a warning, although koffi is missing. Its copies in one process get on with each other.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import * as esbuild from 'esbuild';
import { RSerPoolError } from 'rserpool';
import { connect } from 'rserpool/rpc';
import * as vite from 'vite';
import webpack from 'webpack';
import { membersOf, start } from '../lib/checking.js';
import { clientOptions } from '../lib/network.js';

const entry = resolve('lib/bundled.js');
const warnings = [];

for (const [format, outfile] of [
  ['esm', 'out/esbuild.mjs'],
  ['cjs', 'out/esbuild.cjs'],
]) {
  const options = { entryPoints: [entry], bundle: true, platform: 'node', minify: true, format, outfile };
  warnings.push(...(await esbuild.build(options)).warnings);
}
await vite.build({
  logLevel: 'warn',
  customLogger: { ...vite.createLogger('warn'), warn: (text) => warnings.push(text) },
  ssr: { noExternal: true },
  build: { ssr: entry, outDir: 'out/vite', minify: true },
});
const { compilation } = await promisify(webpack)({
  mode: 'production',
  target: 'node',
  entry,
  output: { path: resolve('out'), filename: 'webpack.cjs', library: { type: 'commonjs-static' } },
  optimization: { minimize: false }, // it would take longer than all else
});
assert.deepEqual([...warnings, ...compilation.errors, ...compilation.warnings], []);

for (const file of ['esbuild.mjs', 'esbuild.cjs', 'vite/bundled.js', 'webpack.cjs']) await checkBundle(file);
await checkShutdownOfTwoCopies();
process.exit(0);

async function checkBundle(file) {
  const loaded = await import(`../out/${file}`);
  const copy = loaded.default ?? loaded;
  assert.notEqual(copy.RSerPoolError, RSerPoolError);
  await assert.rejects(
    copy.serveOrders({ close() {} }, ['close']),
    (error) => error instanceof RSerPoolError && error.code === 'invalid-argument',
  );
  const server = await copy.serveOrders();
  const orders = connect('orders', clientOptions());
  const first = orders.session();
  await first.add({ apples: 2 });
  assert.equal(await orders.session({ from: await first.save() }).add({ apples: 3 }), 5, file);
  await orders.close();
  await server.drain();
}

async function checkShutdownOfTwoCopies() {
  const { child, ended, printed } = start('lib/two-copies.js');
  await printed(/ready/);
  const answer = connect('orders', clientOptions()).work();
  await printed(/busy/);
  child.kill('SIGTERM');
  assert.equal(await answer, 'done');
  assert.equal(await ended, 'SIGTERM');
  assert.deepEqual([...membersOf('orders'), ...membersOf('idle')], []);
}
