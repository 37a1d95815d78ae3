// Our side of the benchmark, from this checkout or another one.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Main from 'rserpool';
import type * as Rpc from 'rserpool/rpc';
import { items, methodsOf, stepsPerCall } from './kinds.ts';
import type { Client, Kind, Row, System, Work } from './kinds.ts';

const sessionsPerServer = 50;
const key = 'ab'.repeat(32);
const log = (): void => undefined;

function load(checkout: string, file: string): Promise<unknown> {
  return import(pathToFileURL(join(checkout, 'packages/rserpool/dist', file)).href);
}
const loadMain = (checkout: string) => load(checkout, 'index.js') as Promise<typeof Main>;
const loadRpc = (checkout: string) => load(checkout, 'rpc/index.js') as Promise<typeof Rpc>;
const codeOf = (error: unknown): string => (error as { code?: string }).code ?? String(error);

export async function startRegistrar(checkout: string): Promise<Main.Registrar> {
  const { Registrar } = await loadMain(checkout);
  return Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log });
}

function handlerOf(kind: Kind, work: Work): (id: number, call: Rpc.Call) => unknown {
  if (kind === 'streams')
    return async function* (id) {
      await work(id);
      yield* items;
    };
  if (kind === 'steps')
    return async (id, call) => {
      for (let step = 0; step < stepsPerCall; step++) await call.step(`step ${step}`, () => work(id));
    };
  return (id) => work(id);
}

async function serveCalls({ checkout, kind, registrar }: Row, work: Work): Promise<void> {
  const { serve } = await loadRpc(checkout);
  const methods = methodsOf(kind);
  const handlers = Object.fromEntries(methods.map((method) => [method, handlerOf(kind, work)]));
  await serve(kind, handlers, { methods, key, registrars: [registrar], log });
}

async function serveMessages({ checkout, kind, registrar }: Row, work: Work): Promise<void> {
  const { PoolElement } = await loadMain(checkout);
  const serve = async (session: Main.ServedSession): Promise<void> => {
    for await (const message of session) {
      await work(Number(message.text()));
      await session.commit(message, { reply: 'done' });
    }
  };
  await PoolElement.register({ pool: kind, serve, commits: true, registrars: [registrar], log });
}

type RemoteMethod = (id: number, options?: object) => Promise<unknown> & AsyncIterable<unknown>;

const timeoutOptionOf = ({ usesDefaultTimeout, timeoutMs }: Row): { timeoutMs?: number } =>
  usesDefaultTimeout ? {} : { timeoutMs };

async function connectCalls(row: Row): Promise<Client> {
  const { connect } = await loadRpc(row.checkout);
  const timeout = timeoutOptionOf(row);
  let falseFailovers = 0;
  const pool = connect(row.kind, {
    ...timeout,
    registrars: [row.registrar],
    log,
    onFailover({ reason }) {
      if (/silent|lost/.test(reason)) falseFailovers++;
    },
  }) as unknown as Record<string, RemoteMethod>;
  return {
    async call(method, id) {
      if (row.kind === 'steps') return pool[method]?.(id, { key: `order ${id}` });
      if (row.kind !== 'streams') return pool[method]?.(id);
      const read = [];
      // The timeout of `connect` does not apply to streams.
      for await (const item of pool[method]?.(id, timeout) ?? []) read.push(item);
      return read;
    },
    codeOf,
    falseFailovers: () => falseFailovers,
  };
}

/** Requests take turns on the sessions. A session that has ended is opened again, as an application would do. */
async function connectMessages(row: Row): Promise<Client> {
  const { PoolUser } = await loadMain(row.checkout);
  const user = new PoolUser({ registrars: [row.registrar], log });
  const count = sessionsPerServer * row.serverPorts.length;
  const sessions = new Map<number, ReturnType<typeof open>>();
  const open = (index: number) => {
    const opening = user.openSession(row.kind);
    const forget = (): void => void sessions.delete(index);
    opening.then((session) => session.on('close', forget), forget);
    return opening;
  };
  const sessionAt = (index: number): ReturnType<typeof open> => {
    const session = sessions.get(index) ?? open(index);
    sessions.set(index, session);
    return session;
  };
  for (let index = 0; index < count; index++) await sessionAt(index);
  return {
    call: async (_, id) => (await sessionAt(id % count)).request(String(id), timeoutOptionOf(row)),
    codeOf,
  };
}

export const system: System = {
  serve: (row, _, work) => (row.kind === 'messages' ? serveMessages : serveCalls)(row, work),
  connect: (row) => (row.kind === 'messages' ? connectMessages : connectCalls)(row),
};
