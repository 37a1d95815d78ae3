// The clients that make calls.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import { connect } from 'rserpool/rpc';
import type { ClientHook } from 'rserpool/rpc';
import { connect as connectBrowser } from 'rserpool/rpc/browser';
import { cancelAfterServers } from '../../../../../packages/testkit/src/failure-table/poison-table.ts';
import type { PoisonClient } from '../../../../../packages/testkit/src/failure-table/poison-table.ts';
import type { Methods } from './methods.ts';
import { limit, log } from './requester.ts';
import type { Requester } from './requester.ts';
import { frontPort, host, patienceMs, poison, pool, served } from './setting.ts';

interface Options {
  readonly timeoutMs?: number;
  readonly signal: AbortSignal;
}

/** What the clients for Node and for browsers have in common. */
interface Stub {
  ping(): Promise<string>;
  kill(input: string, options: Options): Promise<unknown>;
  killInStep(input: string, options: Options): Promise<unknown>;
  killBeforeItems(input: string, options: Options): AsyncIterable<unknown>;
  killAfterItems(input: string, options: Options): AsyncIterable<unknown>;
  killLive(input: string, options: Options): AsyncIterable<unknown>;
}

/** A live stream has one item from each server, so its reader knows exactly when to cancel it. */
async function readAll(stream: AsyncIterable<unknown>, cancel?: AbortController): Promise<void> {
  const items = [];
  for await (const item of stream) if (items.push(item) > cancelAfterServers) cancel?.abort();
}

/** @param open returns a stub in a new session, if the service has sessions */
function caller(open: () => Stub, { method }: PoisonClient, timeout: Pick<Options, 'timeoutMs'>): Requester {
  return {
    askHarmless: () => open().ping(),
    askPoison: async () => {
      const cancel = new AbortController();
      const options = { ...timeout, signal: cancel.signal };
      if (method === 'kill' || method === 'killInStep') await open()[method](poison, options);
      else
        await readAll(
          open()[method as 'killBeforeItems' | 'killAfterItems' | 'killLive'](poison, options),
          cancel,
        );
      return served;
    },
  };
}

export function nodeCaller(
  client: PoisonClient,
  timeout: Pick<Options, 'timeoutMs'> = { timeoutMs: patienceMs },
  around: ClientHook[] = [],
): Requester {
  const options = { ...limit, log, around };
  if (client.service === 'object') {
    const stub = connect<Methods>(pool, options);
    return caller(() => stub, client, timeout);
  }
  const sessions = connect<typeof Methods>(pool, options);
  return caller(() => sessions.session(), client, timeout);
}

export const tryTwice: ClientHook = (_call, next) => next().catch(() => next());

/** Its session has a quiet subscription, and pipelined calls before and after the one that kills. */
export function busyCaller(): Requester {
  const sessions = connect<typeof Methods>(pool, { ...limit, log, timeoutMs: patienceMs });
  return {
    askHarmless: () => sessions.session().ping(),
    askPoison: async () => {
      const session = sessions.session();
      // The subscription shares the first losses, so it fails too if the limit is lowered.
      readAll(session.quiet()).catch(() => undefined);
      await session.ping();
      const [before, killing, after] = [session.ping(), session.kill(poison), session.ping()];
      await Promise.allSettled([before, killing, after]);
      await Promise.all([before, after]);
      return killing;
    },
  };
}

/** A load balancer that gives each request to the other of two gateways, and repeats none. @returns its port */
async function balance(): Promise<number> {
  let requests = 0;
  const balancer = createServer((incoming, response) => {
    const { url: path, method, headers } = incoming;
    const target = { host, port: frontPort + (requests++ % 2), path, method, headers, agent: false };
    const outgoing = request(target, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      pipeline(answer, response, () => undefined);
    });
    outgoing.on('error', () => response.destroy());
    response.on('close', () => outgoing.destroy());
    incoming.pipe(outgoing);
  });
  await once(balancer.listen(0, host), 'listening');
  return (balancer.address() as AddressInfo).port;
}

export async function browserCaller(client: PoisonClient): Promise<Requester> {
  const port = client.front === 'two gateways' ? await balance() : frontPort;
  const url = `http://${host}:${port}/v1/calls/${pool}`;
  const open = (): Stub =>
    client.service === 'object'
      ? connectBrowser<Methods>(url)
      : connectBrowser<typeof Methods>(url).session();
  return caller(open, client, { timeoutMs: patienceMs });
}

export function jsonCaller(): Requester {
  const post = async (method: string, input: string): Promise<string> => {
    const url = `http://${host}:${frontPort}/v1/pools/${pool}/${method}`;
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(input) });
    const body = (await response.json()) as string | { error: { code: string } };
    return typeof body === 'string' ? body : body.error.code;
  };
  return { askHarmless: () => post('ping', ''), askPoison: () => post('kill', poison) };
}
