// Runs server/main.ts as a child process, and forwards requests to it as a load balancer would.
import { type ChildProcess, fork } from 'node:child_process';
import { type IncomingMessage, type ServerResponse, request as httpRequest } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';

export interface AppServer {
  readonly child: ChildProcess;
  readonly port: number;
}

export function startAppServer(script: string, env: NodeJS.ProcessEnv): Promise<AppServer> {
  const child = fork(script, { env, execArgv: [] });
  return new Promise((resolve, reject) => {
    child.once('message', ({ port }: AddressInfo) => resolve({ child, port }));
    child.once('exit', () => reject(new Error('The server ended before it was ready. See its error above.')));
  });
}

/** @param delayChunk is awaited before each chunk of the response is passed on */
export function forward(
  request: IncomingMessage,
  response: ServerResponse,
  { port }: AppServer,
  delayChunk: () => Promise<void>,
): void {
  async function* delay(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      await delayChunk();
      yield chunk;
    }
  }
  const { method, url: path, headers } = request;
  const upstream = httpRequest({ host: '127.0.0.1', port, method, path, headers }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    pipeline(answer, delay, response).catch(() => response.destroy());
  });
  request.pipe(upstream).on('error', () => response.destroy());
  response.on('close', () => upstream.destroy());
}
