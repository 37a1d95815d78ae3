import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { type Socket, connect } from 'node:net';
import { fileURLToPath } from 'node:url';
import { until } from '@rserpool/testkit/until';
import { freePorts } from '@rserpool/testkit';
import { encodeAsap, poolHandle } from '@rserpool/wire';
import { expect, test } from 'vitest';

const launcher = fileURLToPath(new URL('../bin/rserpool.js', import.meta.url));

function connected(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    until(async () => {
      const socket = connect(port, '127.0.0.1');
      await once(socket, 'connect');
      resolve(socket);
    }).catch(reject);
  });
}

const question = { type: 'handle-resolution', subscribe: false, poolHandle: poolHandle('NoPool') } as const;
/** An unexpected message. Each one adds a line to the log, because the level debug has no rate limit, and an event with --json. */
const unexpected = {
  type: 'deregistration-response',
  poolHandle: poolHandle('NoPool'),
  elementId: 1,
  causes: [],
} as const;

test.runIf(process.platform === 'linux').each([
  ['are not read', 'pipe' as const],
  ['are on a full disk', openSync('/dev/full', 'w')],
])('a registrar continues to serve when its standard output and error %s', async (_what, to) => {
  const [port = 0] = await freePorts(1);
  const args = [
    '--log-level',
    'debug',
    '--json',
    '--asap',
    `tcp://127.0.0.1:${port}`,
    '--enrp',
    '127.0.0.1:0',
  ];
  const registrar = spawn(process.execPath, [launcher, 'registrar', ...args], {
    stdio: ['ignore', to, to],
  });
  try {
    const client = await connected(port);
    const count = 5_000;
    const messages = Array.from({ length: count }, () => [
      encodeAsap(unexpected, 'rfc'),
      encodeAsap(question, 'rfc'),
    ]);
    client.write(Buffer.concat(messages.flat()));
    const answerBytes = 24;
    for (let left = count * answerBytes; left > 0;) {
      const [bytes] = (await once(client, 'data')) as [Buffer];
      left -= bytes.length;
    }
    client.destroy();
    expect(registrar.exitCode).toBeNull();
  } finally {
    registrar.kill('SIGKILL');
  }
});
