#!/usr/bin/env node
// A small launcher: the command itself is bundled from ../src by scripts/bundle.ts.
import { existsSync } from 'node:fs';
import { checkNode } from './check-node.js';

checkNode();

// The program that reads our output may exit early (`| head -1`). That is no error, and the command ends: see src/output/output.ts.
process.stdout.on('error', (error) => {
  if (process.stdout.listenerCount('error') > 1) return; // the command decides; a service goes on after any error
  if (!['EPIPE', 'ECONNRESET'].includes(error.code)) throw error;
});
process.stderr.on('error', () => undefined); // there is nowhere left to report it

// An install from a git URL has only the second.
const built = ['..', '../../../dist/npm/rserpool']
  .map((folder) => new URL(`${folder}/dist/bundle/command.js`, import.meta.url))
  .find((file) => existsSync(file));
if (built !== undefined) {
  void run(built);
} else {
  console.error('rserpool: not built yet: run "npm install" or "npm run build" in the repository');
  process.exitCode = 1;
}

async function run(bundle) {
  const { main } = await import(bundle.href);
  // A command that never finishes must not exit with 0. Node uses this code for an unsettled top-level await.
  const onUnfinished = () => (process.exitCode = 13);
  process.on('beforeExit', onUnfinished);
  process.exitCode = await main(process.argv.slice(2));
  process.off('beforeExit', onUnfinished);
  // Do not wait for whatever is still open, such as a registrar that does not answer a deregistration.
  setTimeout(() => process.exit(), 500).unref();
}
