// Vite's module runner evaluates modules again: with the argument `inline` the library too.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { createServer, createServerModuleRunner } from 'vite';
import { checkReloads, setVersion, start } from '../lib/checking.js';

const isInline = process.argv[2] === 'inline';
setVersion(1);
const vite = await createServer({
  appType: 'custom',
  logLevel: 'warn',
  server: { middlewareMode: true, ws: false, watch: null },
  optimizeDeps: { noDiscovery: true },
  ssr: { noExternal: isInline ? ['rserpool'] : [] },
});
const runner = createServerModuleRunner(vite.environments.ssr, { hmr: false });

const load = async () => (await runner.import('/lib/reloaded.js')).report();

/** What Vite does for a full reload. */
function reload() {
  vite.environments.ssr.moduleGraph.onFileChange(resolve('lib/version.js'));
  runner.clearCache();
}

const oldest = await runner.import('/lib/reloaded.js');
await checkReloads(load, reload);
assert.equal((await oldest.report()).version, 1); // a client that rests still works

const { server: before } = await runner.import('/lib/after-timer.js');
const exitListeners = process.listenerCount('exit');
reload();
await runner.import('/lib/after-timer.js');
assert.equal(before.signal.aborted, true);
assert.equal(process.listenerCount('exit'), exitListeners);

const warnings = [];
process.on('warning', ({ message }) => warnings.push(message));
const { add, servers } = await runner.import('/lib/on-purpose.js');
await add();
assert.equal(servers.filter(({ signal }) => !signal.aborted).length, 5);
// Of a server that no top-level code has started, nobody knows whether it is meant to replace another one.
assert.match(warnings.join(), /on-purpose\.js serves pool 'several' again/);

if (!isInline) assert.equal(await start('checks/vite.js', 'inline').ended, 0);
process.exit(0);
