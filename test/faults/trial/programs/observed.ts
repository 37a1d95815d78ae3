// `serve` and `connect` with observers. The bundler gives examples/shop this module for 'rserpool/rpc', so the shop runs unchanged.
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement } from 'rserpool';
import * as library from 'rserpool/rpc';
import type { Log, Pool, ServeOptions, Sessions } from 'rserpool/rpc';
import { nowMs, report } from '../events.ts';
import { patienceMs } from '../traffic/examiner.ts';

export { CallError } from 'rserpool/rpc';

const shopPools = ['carts', 'payments'];

function reportLeft(elementId: number, reason: string): void {
  report({ event: 'left', elementId, reason, sinceMs: nowMs() });
}

export const printLog: Log = (level, event, fields) => {
  if (level !== 'debug') console.error(level, event, JSON.stringify(fields));
};

const log: Log = (level, event, fields) => {
  // `onFailover` tells of a session only when that goes on, which may be much later, and not of a server that never answered.
  if (event === 'failover') reportLeft(Number(fields?.['elementId']), String(fields?.['reason']));
  printLog(level, event, fields);
};

function hasAilment(kind: 'throw' | 'hang'): boolean {
  return existsSync(`${process.env['TRIAL_AILMENT'] ?? ''}.${kind}`);
}

/** @returns a function to call for each call that a server of the pool gets */
export function workReporter(pool: string): () => void {
  let reportedMs = 0;
  return () => {
    if (nowMs() - reportedMs < 1_000) return;
    reportedMs = nowMs();
    report({ event: 'work', pool });
  };
}

/**
 * Does nothing unless TRIAL_POOLS names the pool, so that any process can import a service for its class.
 * @returns a signal that fires when the server leaves
 */
export async function serve(
  pool: string,
  handlers: object,
  options: ServeOptions<object, unknown>,
): Promise<AbortSignal | undefined> {
  if (process.env['TRIAL_POOLS']?.split(',').includes(pool) !== true) return undefined;
  const onWork = workReporter(pool);
  const around: library.ServerHook = async (_, next) => {
    onWork();
    if (hasAilment('throw')) throw new Error('the trial has broken this server');
    while (hasAilment('hang')) await sleep(250);
    return next();
  };
  // The file service reports its work itself, so that servers without hooks are tried too.
  const hooks = shopPools.includes(pool) ? { around } : {};
  const { id: elementId, signal } = await library.serve<object>(pool, handlers, {
    ...options,
    ...hooks,
    log,
    timeoutMs: patienceMs, // all registrars may be down
  });
  report({ event: 'joined', pool, elementId });
  return signal;
}

/** Puts a server that knows nothing of RSerPool into a pool, until the signal fires. */
export async function register(pool: string, service: string, until: AbortSignal): Promise<void> {
  const element = await PoolElement.register({ pool, service, log, timeoutMs: patienceMs });
  until.addEventListener('abort', () => void element.deregister());
  report({ event: 'joined', pool, elementId: element.id });
}

export function connect<H extends object>(pool: string): Pool<H> {
  const connected = library.connect<H>(pool, {
    log,
    // A server that sheds a session keeps its connection.
    onFailover: ({ from, reason }) => reason === 'rejected' && reportLeft(from.elementId, reason),
  });
  // Without a registrar, a server of carts can only call the payments if it knows them. It may have had no order before the outage.
  if (pool === 'payments' && process.env['TRIAL_POOLS'] === 'carts')
    void getToKnow(connected as Sessions<object>);
  return connected;
}

/** Asks until a server answers. One that serves an object refuses to save, and charges nothing. */
async function getToKnow(pool: Sessions<object>): Promise<void> {
  const isLate = (thrown: unknown): boolean => (thrown as library.CallError).code === 'timeout';
  while ((await pool.session().save().catch(isLate)) === true);
}
