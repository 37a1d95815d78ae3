// The servers of docs/rpc/frameworks.md for Hono, Express, Fastify and node:http stream, cancel and survive a kill. Only their ports differ.
import { readFileSync } from 'node:fs';
import { start } from '../lib/checking.js';
import { checkHandler, copyForProbe } from '../lib/handler-check.js';

const startAt = (file) => (port) =>
  start('--input-type=module', '--eval', readFileSync(file, 'utf8').replace('3000', port));

for (const file of ['hono-server.js', 'http-server.js', 'express-server.js', 'fastify-server.js']) {
  copyForProbe(file, `probe-${file}`);
  await checkHandler(startAt(file), startAt(`probe-${file}`));
}
process.exit(0);
