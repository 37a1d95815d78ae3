// `schemaTypes` of `testPool`, SCTP's `tuning`, and `proxy --test-silent` as a flag and as an entry of a configuration file.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { SctpSocket } from '@rserpool/sctp';
import { PoolElement, Registrar, silent } from 'rserpool';
import { testPool } from 'rserpool/rpc/testing';

const timeoutMs = 100_000;

const toNumber = {
  '~standard': { version: 1, vendor: 'own', validate: (input) => ({ value: Number(input) }) },
};
const numbers = await testPool(
  { next: (number) => number + 1 },
  {
    methods: ['next'],
    inputs: { next: toNumber },
    schemaTypes: true,
    log: silent,
    timeoutMs,
    client: { timeoutMs, silenceTimeoutMs: timeoutMs },
  },
);
console.log('schemaTypes', await numbers.next('41'));
await numbers.close();

for (const tuning of ['internet', 'rfc9260']) {
  const options = { parameters: { tuning } };
  const socket = await SctpSocket.bind({ port: 0, addresses: ['127.0.0.1'], ...options });
  const client = await SctpSocket.connect({ host: '127.0.0.1', port: socket.port }, options);
  await client.send(new Uint8Array(20_000));
  const closed = client.close();
  for await (const association of socket) {
    for await (const { data } of association) console.log(tuning, data.length);
    break;
  }
  await closed;
  await socket.close();
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const greeter = createServer((socket) => socket.on('error', () => undefined).end('hello'));
await once(greeter.listen(0, '127.0.0.1'), 'listening');
const element = await PoolElement.register({
  pool: 'greeters',
  service: `tcp://127.0.0.1:${greeter.address().port}`,
  registrars: [registrar.asapAddress],
  log: silent,
  timeoutMs,
});

writeFileSync('proxy.yaml', 'test-silent: true\n');
for (const flags of ['--test-silent', '--config proxy.yaml']) {
  const words = `proxy greeters --mode tcp --connect-timeout 100s --listen 127.0.0.1:0 ${flags} --json --until-stdin-ends --registrar ${registrar.asapAddress}`;
  const proxy = spawn(process.execPath, ['node_modules/@rserpool/cli/bin/rserpool.js', ...words.split(' ')], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  proxy.on('exit', (code) => {
    if (!proxy.killed) throw new Error(`${words} has exited with ${code}`);
  });
  const [ready] = await once(createInterface(proxy.stdout), 'line');
  console.log(flags, await text(connect(Number(/127\.0\.0\.1:(\d+)/.exec(ready)[1]), '127.0.0.1')));
  proxy.kill('SIGKILL');
}

greeter.close();
for (const closable of [element, registrar]) await closable[Symbol.asyncDispose]();
