import type { Log, PoolElement } from 'rserpool';
import { serve, type ServeOptions } from 'rserpool/rpc';
import { onTestFinished } from 'vitest';
import { FollowedPool, startHttpApi } from '../src/index.ts';
import { host, poolOf, portOf } from './pools.ts';

type ApiOptions = Partial<Parameters<typeof startHttpApi>[1]>;

interface Shop {
  readonly client: { readonly registrars: string[]; readonly log: Log };
  readonly server: PoolElement;
  readonly startServer: () => Promise<PoolElement>;
  /** @returns the address of its `/v1` */
  readonly startGateway: (more?: ApiOptions) => Promise<string>;
}

/** Options for a server in the test's process that offers all methods of a class or an object. */
export function servingOf(service: object): ServeOptions {
  const holder = typeof service === 'function' ? (service.prototype as object) : service;
  return {
    methods: Object.getOwnPropertyNames(holder).filter((name) => name !== 'constructor'),
    transport: 'tcp',
    signals: false,
    deregistrationTimeoutMs: 1,
    key: 'ab'.repeat(32),
  };
}

/** The pool 'shop' with one server. More servers and the gateways are started on demand, and all end with the test. */
export async function shopOf(service: object, serving: Partial<ServeOptions> = {}): Promise<Shop> {
  const { client, options } = await poolOf([]);
  const pool = new FollowedPool('shop', client);
  onTestFinished(() => pool.close());
  const startServer = async () => {
    const server = await serve('shop', service, { ...client, ...servingOf(service), ...serving });
    onTestFinished(() => server.abort());
    return server;
  };
  const startGateway = async (more: ApiOptions = {}): Promise<string> => {
    const calling = { ...client, timeoutMs: 60_000, log: more.log ?? client.log };
    return `http://${host}:${await portOf(startHttpApi([pool], { ...options, calling, ...more }))}/v1`;
  };
  return { client, server: await startServer(), startServer, startGateway };
}
