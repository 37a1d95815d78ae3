import { createHash } from 'node:crypto';
import { CallServer } from '@rserpool/core';
import { anObject, callback, checkOptions, listOf, milliseconds, text } from '../check-options.ts';
import type { Checks } from '../check-options.ts';
import { consoleLog } from '../log.ts';
import type { Log } from '../log.ts';
import { NodeHost } from '../node-host.ts';
import { PoolElement } from '../pool-element.ts';
import { defaultMaxSessions, poolElementChecks } from '../pool-element-options.ts';
import type { CookieKeys, PoolElementOptions } from '../pool-element-options.ts';
import { userLike } from '../recommendations.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import type { ServedSession } from '../served-session.ts';
import { busyMeter, reportLoad, shareSessions } from './balance.ts';
import type { Checked } from './call-types.ts';
import type { Inputs } from './contracts.ts';
import { Handlers } from './handlers.ts';
import { hookOrList, nested } from './hooks.ts';
import type { ServerHook } from './hooks.ts';

/** Options of {@link serve}; all are optional. */
export interface ServeOptions<H = object> extends Omit<
  PoolElementOptions,
  'pool' | 'serve' | 'service' | 'cookies'
> {
  /**
   * Protects the state of sessions, which their clients keep: 64 hexadecimal digits, the same at all servers of the pool. To replace it,
   * first give all servers `old,new`, then `new,old`, then `new`. Default: the environment variable RSERPOOL_KEY. Only a pool that cannot
   * be reached from other machines works without a key.
   */
  readonly key?: string | undefined;
  /**
   * Schemas for the inputs of methods, made with zod, valibot, arktype or any other library that follows https://standardschema.dev. Callers
   * that send something else get the error 'invalid-input', and the handler does not run.
   */
  readonly inputs?: Inputs<H> | undefined;
  /** Runs around each handler, before inputs are checked. Of several hooks the first one is the outermost. */
  readonly around?: ServerHook | readonly ServerHook[] | undefined;
  /**
   * Of an object: methods that must not run twice. If a server is lost with such a call, it fails with 'perhaps-done'. Default: every call
   * runs again.
   */
  readonly once?: readonly string[] | undefined;
  /**
   * How busy this server is, from 0 to 1; clients prefer the others. Asked each second. Default: the part of the last second in which its
   * event loop, or the processors of this machine, were busy. With a `policy` of your own, nothing is measured without this option.
   */
  readonly load?: (() => number) | undefined;
  /**
   * After about this time, a server with more sessions than the others, or much busier than they are, hands over some. So servers that
   * join get their share of long sessions. Default 10,000; Infinity: sessions stay.
   */
  readonly rebalanceIntervalMs?: number | undefined;
}

const serveChecks: Checks<ServeOptions> = {
  ...poolElementChecks,
  key: text,
  inputs: anObject,
  around: hookOrList,
  once: listOf('names of methods', text),
  load: callback,
  rebalanceIntervalMs: milliseconds,
};

/**
 * By default, a new session goes to the server with the least to do. Calls without a state are too many for that: between two reports, all
 * would go to the same one. So chance decides, and favours idle servers.
 */
const policies = {
  sessions: { name: 'least-used-degradation', load: 0, degradation: 0 },
  calls: { name: 'randomized-least-used', load: 0 },
} as const;

/** Registrars that the environment names, if the options name none. */
export function registrarsOfEnvironment(): { readonly registrars?: readonly string[] } {
  const text = process.env['RSERPOOL_REGISTRAR']?.trim();
  if (text === undefined || text === '') return {};
  return { registrars: text.split(text.includes('://') ? /\s+/ : /[\s,]+/) }; // sctp://10.1.1.1,10.2.1.1 is one
}

/**
 * Makes this process a server of a pool.
 *
 * - Given a class, each session has an instance. Its fields are the session's state: they survive this server, since the client keeps them,
 *   encrypted. Calls of a session run one after the other, and those that fail change nothing.
 * - Given an object, every call may go to another server.
 *
 * Changes of the state count once. A handler can run again on another server, even while the first still runs: `call.key` stays the same,
 * `call.attempt` grows. On SIGTERM the server leaves in order.
 * @throws RSerPoolError as {@link PoolElement.register}
 */
export async function serve<H extends object>(
  pool: string,
  handlers: H & Checked<H>,
  given: ServeOptions<H> = {},
): Promise<PoolElement> {
  const {
    key = process.env['RSERPOOL_KEY'] ?? '',
    inputs,
    around,
    once,
    load,
    rebalanceIntervalMs: intervalMs = 10_000,
    ...others
  } = checkOptions<ServeOptions>('serve', given, serveChecks);
  const options = { ...registrarsOfEnvironment(), ...others };
  const { log = consoleLog, maxSessions = defaultMaxSessions } = options;
  const service = new Handlers(handlers, { pool, log, inputs, around: around && nested(around), once });
  const hasState = service.newState !== undefined;
  const host = new NodeHost(log);
  const sessions = new Set<CallServer>();
  const elementOptions: PoolElementOptions = {
    policy: hasState ? policies.sessions : policies.calls,
    ...options,
    pool,
    ...(hasState ? { cookies: cookieKeys(key) } : {}),
    serve: (session: ServedSession) =>
      session.carry((engine) => {
        const server = new CallServer(engine, { host, service, digest });
        sessions.add(server);
        session.once('drain', () => server.leave());
        session.once('end', () => sessions.delete(server));
        return server;
      }),
  };
  const element = await PoolElement.registerGuarded(elementOptions, (isOnlyHere) => {
    if (hasState && key === '') guardKeyless(pool, isOnlyHere, log);
  });
  // The values of a policy that the application has chosen are its own, unless it says how to get the load.
  if (load !== undefined || options.policy === undefined)
    void reportLoad({ element, busy: load ?? busyMeter(), maxSessions });
  if (hasState && intervalMs < Infinity && 'load' in element.state.policy)
    void shareSessions({ element, pool, user: userLike(options), sessions, intervalMs, log });
  leaveOnSigterm(element);
  return element;
}

function digest(data: Uint8Array): string {
  return createHash('sha256').update(data).digest('base64url');
}

function cookieKeys(text: string): CookieKeys {
  if (text === '') return { keys: new Map([[0, new Uint8Array(32)]]), sealingKeyId: 0, encrypt: true };
  const keys = text.split(',').map((hex) => {
    if (!/^[0-9a-f]{64}$/i.test(hex))
      throw new RSerPoolError(
        ErrorCode.invalidArgument,
        `key: expected 64 hexadecimal digits, as 'openssl rand -hex 32' prints them, got ${hex.length} characters`,
      );
    const key = new Uint8Array(Buffer.from(hex, 'hex'));
    return [createHash('sha256').update(key).digest().readUInt8(), key] as const;
  });
  return { keys: new Map(keys), sealingKeyId: keys[0]?.[0] ?? 0, encrypt: true };
}

/** A key that everybody knows will do on loopback: others on this machine could register servers of their own anyway. */
function guardKeyless(pool: string, isOnlyHere: boolean, log: Log): void {
  if (!isOnlyHere)
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      `key: pool '${pool}' has a state that its clients keep, so all its servers need the same secret key. Make one with 'openssl rand -hex 32', and set RSERPOOL_KEY to it`,
    );
  log('info', 'no key', { text: 'the state of sessions is protected only from other machines', pool });
}

const elements = new Set<PoolElement>();

/** All servers of the process leave, then it ends, unless the application has something to say about that. */
function leaveOnSigterm(element: PoolElement): void {
  if (elements.size === 0) process.once('SIGTERM', leaveAll);
  elements.add(element);
}

function leaveAll(): void {
  const leaving = [...elements];
  elements.clear();
  void Promise.all(leaving.map((element) => element.drain())).then(() => {
    if (process.listenerCount('SIGTERM') > 0) return;
    process.kill(process.pid, 'SIGTERM');
    process.exit(143); // the first process of a container ignores signals that it does not handle
  });
}
