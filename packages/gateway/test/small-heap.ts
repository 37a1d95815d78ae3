// Starts and loads an application with a small heap.
import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { requestType } from '@rserpool/rpc/internal';
import { connect, type Pool } from 'rserpool/rpc';
import { expect, onTestFinished } from 'vitest';
import { host, startRegistrar } from './pools.ts';

interface Lengths {
  count(input: unknown[]): number;
  gather(input: { callers: number; rows: unknown[] }): number;
  upload(parts: AsyncIterable<unknown[]>): number;
}

export const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));
export const list = (element: string, count: number): string =>
  `[${`${element},`.repeat(count - 1)}${element}]`;

interface App {
  readonly post: Record<'handler' | 'stateless' | 'gateway' | 'json', (body: string) => Promise<string>>;
  readonly request: (members: object) => string;
  readonly newClient: () => Pool<Lengths>;
}

export async function startApp(heapMb = 256): Promise<App> {
  const { asapAddress } = await startRegistrar();
  const program = fileURLToPath(new URL('processes/small-heap-app.mjs', import.meta.url));
  const child = new Subprocess([process.execPath, `--max-old-space-size=${heapMb}`, program, asapAddress], {
    name: 'app',
  });
  onTestFinished(() => child.kill('SIGKILL'));
  const { handlerPort, gatewayPort } = JSON.parse(await child.stdout.take()) as {
    handlerPort: number;
    gatewayPort: number;
  };
  const postTo = (port: number, path: string, type: string) => async (body: string) => {
    const headers = { 'content-type': type };
    const response = await fetch(`http://${host}:${port}${path}/count`, { method: 'POST', headers, body });
    return (await response.text()) || `status ${response.status} without a body`;
  };
  const post = {
    handler: postTo(handlerPort, '', requestType),
    stateless: postTo(handlerPort, '/stateless', requestType),
    gateway: postTo(gatewayPort, '/v1/calls/counters', requestType),
    json: postTo(gatewayPort, '/v1/pools/counters', 'application/json'),
  };
  const opened = await post.handler(
    JSON.stringify({ id: 'first', run: 'first', tries: 0, input: '0', token: '' }),
  );
  const token = /"first":"(.*?)"/.exec(opened)?.[1];
  const request = (members: object): string =>
    JSON.stringify({ id: randomUUID(), run: randomUUID(), tries: 0, input: '[0]', token, ...members });
  const newClient = () => {
    const client = connect<Lengths>('lengths', {
      registrars: [asapAddress],
      transport: 'tcp',
      timeoutMs: 300_000,
      silenceTimeoutMs: 300_000,
    });
    onTestFinished(() => client.close());
    return client;
  };
  return { post, request, newClient };
}

export async function expectSuccessOrOverload(send: () => Promise<string>): Promise<void> {
  const success = /^1\n|"result":"1"/;
  const failures = (await Promise.all(times(30, send))).filter((response) => !success.test(response));
  expect(failures.length).toBeLessThan(30);
  for (const response of failures) expect(response).toContain('overloaded');
  expect(await send()).toMatch(success);
}
