// Mounting mistakes log their remedy in the real frameworks, and the Fastify recipe of docs/rpc/frameworks.md keeps its hooks.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { pathToFileURL } from 'node:url';
import { getRequestListener } from '@hono/node-server';
import express from 'express';
import Fastify from 'fastify';
import { Hono } from 'hono';
import { connect } from 'rserpool/rpc/browser';
import { handler, nodeListener } from 'rserpool/rpc/handler';

process.env.RSERPOOL_KEY = '7'.repeat(64);
const patient = { timeoutMs: 3_600_000, silenceTimeoutMs: 3_600_000 };
const errors = [];
console.error = (line) => errors.push(line);
const log = (level, _event, fields) => level === 'error' && errors.push(fields.text);
const route = handler({ hello: () => 'hello' }, { pool: 'greeters', methods: ['hello'], log });

async function clientOf(listener, options) {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return connect(`http://127.0.0.1:${server.address().port}/api/carts`, { ...patient, ...options });
}

const inHono = (handle) => getRequestListener(new Hono().all('*', handle).fetch);

async function inFastify(handle) {
  const app = Fastify();
  app.addContentTypeParser('*', (_request, _body, done) => done(null));
  await app.all('*', handle).ready();
  return app.routing;
}

for (const [listener, advice, code = 'internal'] of [
  [express().use(route), /mount nodeListener/],
  [express().use(express.raw({ type: '*/*' }), nodeListener(route)), /already read/],
  [await inFastify(route), /request\.raw/],
  [await inFastify(nodeListener(route)), /pass request\.raw/, 'http-500'],
  [inHono(route), /c\.req\.raw/],
  [inHono((c) => route(c.req)), /c\.req\.raw/],
  [inHono((c) => c.req.text().then(() => route(c.req.raw))), /already read/],
]) {
  await assert.rejects((await clientOf(listener)).hello(), { code });
  assert.equal(errors.length, 1);
  assert.match(errors.pop(), advice);
}

const recipe = readFileSync('fastify-server.js', 'utf8');
writeFileSync('fastify-app.js', recipe.replace(/await app\.listen.*/, 'export { app };'));
const { app } = await import(pathToFileURL('fastify-app.js'));
app.addHook('onRequest', async (_request, reply) => void reply.header('set-cookie', 'seen=1'));
app.addHook('preHandler', async ({ headers }, reply) => headers.authorization ?? reply.code(401).send());
const responded = new Promise((resolve) => {
  app.addHook('onResponse', async (_request, reply) => resolve(reply.statusCode));
});
await app.ready();

const cookies = new Set();
const user = await clientOf(app.routing, {
  headers: { authorization: 'ann' },
  async fetch(url, init) {
    const response = await fetch(url, init);
    cookies.add(response.headers.get('set-cookie'));
    return response;
  },
});
assert.equal(await user.session().add({ apples: 2 }), 2);
assert.deepEqual([...cookies], ['seen=1']);
assert.equal(await responded, 200);
await assert.rejects((await clientOf(app.routing)).session().add({ apples: 2 }), { code: 'http-401' });
process.exit(0);
