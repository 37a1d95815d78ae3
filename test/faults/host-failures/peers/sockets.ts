// Plain HTTP and UDP peers, for a job.
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import type { Socket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Job } from '../job.ts';
import { addresses, ports } from '../row.ts';

const resendMs = 250;

/** Answers each request with the job's id. @returns the server's address in a pool */
export async function startWebServer(job: Job): Promise<string> {
  const server = createServer((_request, response) => response.end(job.id));
  await once(server.listen(0, addresses.peers), 'listening');
  job.defer(() => server.close().closeAllConnections());
  return `tcp:${addresses.peers}:${(server.address() as AddressInfo).port}`;
}

/** Each request has a connection of its own. @param body makes it a POST */
export async function openHttp(url: string, signal: AbortSignal, body?: string): Promise<IncomingMessage> {
  const outgoing = request(url, { method: body === undefined ? 'GET' : 'POST', agent: false, signal });
  outgoing.on('error', () => undefined); // after the response has begun, its reader gets the error
  const [response] = (await once(outgoing.end(body), 'response')) as [IncomingMessage];
  return response;
}

/** @throws Error unless the status is 200 */
export async function readHttp(url: string, signal: AbortSignal, body?: string): Promise<string> {
  const response = await openHttp(url, signal, body);
  const answer = await text(response);
  assert.equal(response.statusCode, 200, `status ${response.statusCode}: ${answer}`);
  return answer;
}

export function urlOf({ host }: Job, path = '/', port: number = ports.service): string {
  return `http://${host.address}:${port}${path}`;
}

/** Waits until the program serves a page that has this text. */
export function expectPage(job: Job, url: string, wanted: string, body?: string): Promise<void> {
  return job.retry(`'${wanted}' at ${url}`, async (signal) => {
    const answer = await readHttp(url, signal, body);
    assert(answer.includes(wanted), `got '${answer}'`);
  });
}

/** The listener of the metrics must survive too. */
export function expectMetrics(job: Job): Promise<void> {
  return expectPage(job, urlOf(job, '/metrics', ports.metrics), 'rserpool_');
}

/** Waits until a file on the host's disk has this text. */
export async function untilWritten(
  job: Job,
  name: string,
  wanted: string,
  signal: AbortSignal,
): Promise<void> {
  while (!readFileSync(join(job.host.disk, name), 'utf8').includes(wanted)) {
    assert(!signal.aborted, `${name} lacks '${wanted}'`);
    await sleep(100);
  }
}

/** A socket on the peers' host, which closes when the signal fires. */
export async function openUdp(signal: AbortSignal, port = 0): Promise<Socket> {
  signal.throwIfAborted();
  const socket = createSocket({ type: 'udp4', signal });
  socket.on('error', () => undefined); // like a lost packet
  await once(socket.bind(port, addresses.peers), 'listening', { signal });
  return socket;
}

export async function nextDatagram(socket: Socket, signal: AbortSignal): Promise<Buffer> {
  const [datagram] = (await once(socket, 'message', { signal })) as [Buffer];
  return datagram;
}

/** Repeats a datagram until its answer has arrived or has been given up. */
export async function resendUntil<T>(answer: Promise<T>, send: () => void): Promise<T> {
  const timer = setInterval(send, resendMs);
  try {
    // `send` throws if the attempt has already closed its socket.
    const [result] = await Promise.all([answer, Promise.resolve().then(send)]);
    return result;
  } finally {
    clearInterval(timer);
  }
}
