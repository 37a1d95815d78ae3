// A server that one request kills.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { PoolElement } from 'rserpool';
import type { PoisonClient } from '../../../../../packages/testkit/src/failure-table/poison-table.ts';
import { die } from './die.ts';
import { host, poison, pool, served } from './setting.ts';

const service = process.argv[2] as PoisonClient['service'];
const port = Number(process.argv[3]);
// Only the wait for the first registration is longer than its default, because many processes start at once.
const options = { pool, timeoutMs: 60_000 };

function answer(request: string): string {
  return request.includes(poison) ? die() : served;
}

async function serveCalls(): Promise<unknown> {
  const [{ serve }, { Methods }] = await Promise.all([import('rserpool/rpc'), import('./methods.ts')]);
  const methods = [
    'ping',
    'work',
    'kill',
    'killBeforeItems',
    'killAfterItems',
    'killLive',
    'killInStep',
    'quiet',
  ] as const;
  const settings = { methods, key: 'ab'.repeat(32), timeoutMs: options.timeoutMs };
  return service === 'class' ? serve(pool, Methods, settings) : serve(pool, new Methods(), settings);
}

function sipResponse(request: string): string {
  const copied = request
    .split('\r\n')
    .filter((line) => /^(Via|From|To|Call-ID|CSeq|Record-Route):/.test(line));
  const tag = answer(request);
  const headers = copied.map((line) => (/^To:(?!.*;tag=)/.test(line) ? `${line};tag=${tag}` : line));
  return ['SIP/2.0 200 OK', ...headers, `Contact: <sip:${host}:${port}>`, 'Content-Length: 0', '', ''].join(
    '\r\n',
  );
}

const starts: Record<typeof service, () => Promise<unknown>> = {
  messages: () =>
    PoolElement.register({
      ...options,
      commits: false,
      serve: async (session) => {
        for await (const message of session) await session.send(answer(message.text()));
      },
    }),
  commits: () =>
    PoolElement.register({
      ...options,
      commits: true,
      serve: async (session) => {
        for await (const message of session) await session.commit(message, { reply: answer(message.text()) });
      },
    }),
  object: serveCalls,
  class: serveCalls,
  http: async () => {
    const web = createServer((request, response) => response.end(answer(request.url ?? '')));
    await once(web.listen(port, host), 'listening');
    return PoolElement.register({ ...options, service: `tcp://${host}:${port}` });
  },
  sip: async () => {
    const socket = createSocket('udp4').on('message', (data, from) => {
      const request = data.toString();
      if (!request.startsWith('ACK')) socket.send(sipResponse(request), from.port, from.address);
    });
    await once(socket.bind(port, host), 'listening');
    return PoolElement.register({ ...options, service: `udp://${host}:${port}` });
  },
  jobs: async () => {
    // A job is a process of its own, so it asks its machine to die.
    process.env['SERVER_PID'] = String(process.pid);
    process.on('SIGUSR2', die);
    const { serveScripting } = await import('@rserpool/jobs');
    return serveScripting({ ...options, jobs: 1, allowUnsigned: true });
  },
};
await starts[service]();
console.log(JSON.stringify({ event: 'ready' }));
