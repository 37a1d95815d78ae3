// node rejections.mjs ASKING ANSWERING: prints the rejections that one work tree gets from the registrar and the server of another.
import { createRequire } from 'node:module';
import { join } from 'node:path';

function libraryIn(root) {
  const load = createRequire(join(root, 'dist/npm/rserpool/package.json'));
  return { ...load('rserpool'), ...load('rserpool/rpc') };
}

const [asking, answering] = process.argv.slice(2).map(libraryIn);
const log = () => undefined;
const registrar = await answering.Registrar.start({
  asap: '127.0.0.1:0',
  enrp: '127.0.0.1:0',
  limits: { maxElementsPerPool: 1 },
  log,
});
const network = { registrars: [registrar.asapAddress], timeoutMs: 100_000, log };
const tools = { echo: (value) => value };
const options = { ...network, methods: ['echo'] };
await answering.serve('tools', tools, options);

const client = asking.connect('tools', network);
const call = await client.echo('served');
const session = await client
  .session()
  .echo('served')
  .catch(({ code }) => code);

// A warning gives the reason, or else the error after the timeout, if the registrar has answered too late for the warning.
const secondServer = await new Promise((resolve) => {
  function onLog(_level, _event, fields) {
    if (fields?.text?.includes('rejects the server')) resolve(fields.text);
  }
  asking
    .serve('tools', tools, { ...options, log: onLog, retryDelayMs: 200_000, maxRetryDelayMs: 200_000 })
    .then(
      () => resolve('registered'),
      ({ message }) => resolve(message),
    );
});
process.stdout.write(JSON.stringify({ call, session, secondServer }), () => process.exit());
