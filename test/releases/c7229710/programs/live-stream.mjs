// `liveStream`: a subscription continues with the next server's events, in Node and in a browser. A stream without it resumes, or fails early.
import { once } from 'node:events';
import { liveStream, silent } from 'rserpool/rpc';
import * as browser from 'rserpool/rpc/browser';
import * as route from 'rserpool/rpc/handler';
import { testPool } from 'rserpool/rpc/testing';

const patience = { timeoutMs: 100_000, silenceTimeoutMs: 100_000 };
let runs = 0;

/** Three events that no other run repeats. The first run then stays open. */
async function* events({ signal }) {
  const run = ++runs;
  for (const letter of 'abc') yield `${letter}${run}`;
  if (run === 1 && !signal.aborted) await once(signal, 'abort');
}

const feedWith = (declareLive) => ({
  async *live(_, call) {
    declareLive(call);
    yield* events(call);
  },
  async *undeclared(_, call) {
    yield* events(call);
  },
  async *fromLog(_, { received, signal }) {
    yield* [...'abcde'].slice(received, ++runs === 1 ? 3 : undefined);
    if (runs === 1 && !signal.aborted) await once(signal, 'abort');
  },
});
const methods = ['live', 'undeclared', 'fromLog'];

async function printStreams(name, client, interrupt) {
  for (const method of methods) {
    runs = 0;
    const items = [];
    try {
      for await (const item of client[method]()) if (items.push(item) === 3) await interrupt();
    } catch ({ code }) {
      items.push(code);
    }
    console.log(name, method, ...items);
  }
}

const options = { methods, log: silent };
const pool = await testPool(feedWith(liveStream), {
  ...options,
  timeoutMs: patience.timeoutMs,
  client: patience,
});
await printStreams('pool', pool, () => pool.crashServers());
await pool.close();

const handle = route.handler(feedWith(route.liveStream), { ...options, pool: 'feed', key: '5e'.repeat(32) });
let connection;
async function fetch(url, init) {
  const { signal } = (connection = new AbortController());
  const response = await handle(new Request(url, init));
  return new Response(response.body.pipeThrough(new TransformStream(), { signal }), response);
}
const page = browser.connect('http://localhost/api', { ...patience, fetch });
await printStreams('browser', page, () => connection.abort(new TypeError('network error')));
