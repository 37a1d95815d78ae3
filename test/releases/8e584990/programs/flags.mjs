// `--nearest-registrar`, `--no-memory-budget` and `--server-check-interval`, as flags and as entries of a configuration file.
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { on, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { Registrar, silent } from 'rserpool';
import { serve } from 'rserpool/rpc';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 100_000 };
const server = await serve('numbers', { double: (value) => 2 * value }, { ...network, methods: ['double'] });

function start(words) {
  const line = `node_modules/@rserpool/cli/bin/rserpool.js ${words} --json --until-stdin-ends --registrar ${registrar.asapAddress}`;
  const child = spawn(process.execPath, line.split(' '), { stdio: ['pipe', 'pipe', 'inherit'] });
  return child.on('exit', (code) => {
    if (!child.killed) throw new Error(`${words} has exited with ${code}`);
  });
}

writeFileSync('gateway.yaml', 'nearest-registrar: true\nno-memory-budget: true\n');
for (const flags of ['--nearest-registrar --no-memory-budget', '--config gateway.yaml']) {
  const gateway = start(`gateway numbers --listen 127.0.0.1:0 --timeout 100s ${flags}`);
  const [ready] = await once(createInterface(gateway.stdout), 'line');
  const url = `http://${/127\.0\.0\.1:\d+/.exec(ready)[0]}/v1/pools/numbers/double`;
  console.log(flags, await (await fetch(url, { method: 'POST', body: '21' })).json());
  gateway.kill('SIGKILL');
}

/** With the default interval of a second, this many checks would outlast their timeout. */
const checkCount = 100;
const checksTimeoutMs = 90_000;

writeFileSync('node.yaml', 'server-check-interval: 10ms\n');
for (const flags of ['--server-check-interval 10ms', '--config node.yaml']) {
  const sip = createSocket('udp4').bind(0, '127.0.0.1');
  await once(sip, 'listening');
  const node = start(`sara node --service udp:127.0.0.1:${sip.address().port} ${flags}`);
  const methods = [];
  for await (const [request, { port, address }] of on(sip, 'message', {
    signal: AbortSignal.timeout(checksTimeoutMs),
  })) {
    if (methods.push(String(request).split(' ')[0]) === checkCount) break;
    sip.send(String(request).replace(/^.*/, 'SIP/2.0 200 OK'), port, address);
  }
  console.log(flags, ...new Set(methods));
  node.kill('SIGKILL');
  sip.close();
}

for (const closable of [server, registrar]) await closable[Symbol.asyncDispose]();
