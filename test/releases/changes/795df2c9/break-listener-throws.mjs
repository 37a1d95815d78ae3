// A function around a route throws once. The browser client no longer retries, unless the function answers with status 503 instead.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'rserpool/browser';
import { handler, nodeListener } from 'rserpool/handler';

const route = handler(
  { hello: () => 'hello' },
  { pool: 'greeter', key: '5e'.repeat(32), methods: ['hello'] },
);
const failures = {
  throws: () => Promise.reject(new Error('the database is restarting')),
  'answers 503': () => new Response(null, { status: 503 }),
};
for (const [name, fail] of Object.entries(failures)) {
  let requests = 0;
  const server = createServer(nodeListener(async (request) => (requests++ === 0 ? fail() : route(request))));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const greeter = connect(`http://127.0.0.1:${server.address().port}/api`, { timeoutMs: 60_000 });
  console.log(name, await greeter.hello().catch(({ code }) => code));
}
process.exit();
