import { expect, onTestFinished, vi } from 'vitest';
import { PoolElement, PoolUser, Registrar, RSerPoolError } from '../src/index.ts';
import type {
  PoolElementOptions,
  PoolUserOptions,
  RegistrarOptions,
  ServedSession,
  Session,
} from '../src/index.ts';

/** What repeats is frequent, and nobody is given up for its silence, however busy the machine is. */
export const patientTimers = {
  heartbeatCycleMs: 200,
  keepAliveIntervalMs: 300,
  maxTimeLastHeardMs: 60_000,
  keepAliveTimeoutMs: 60_000,
  initializationLimitMs: 60_000,
  // These two begin only when a connection has ended.
  maxTimeNoResponseMs: 300,
  lostElementGraceMs: 300,
} as const;
const quickClient = { retryDelayMs: 50, lossJitterMs: 10 } as const;

/** A registrar on free ports, which the end of the test stops. */
export async function startRegistrar(options: RegistrarOptions = {}): Promise<Registrar> {
  const registrar = await Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    timers: patientTimers,
    ...options,
  });
  onTestFinished(() => registrar.stop());
  return registrar;
}

export type ElementOptions = Omit<PoolElementOptions, 'pool'> & { readonly pool?: string };

/** A server on a free port, which the end of the test stops. Its `serve` has no commits, and plain cookies, unless the options say otherwise. */
export async function startElement(
  registrars: readonly Registrar[],
  options: ElementOptions,
): Promise<PoolElement> {
  const element = await PoolElement.register({
    pool: 'TestPool',
    registrars: registrars.map(({ asapAddress }) => asapAddress),
    deregistrationTimeoutMs: 500,
    ...(options.serve && { commits: false }),
    ...(options.serve && options.key === undefined && { cookies: 'plain' }),
    ...quickClient,
    ...options,
  });
  onTestFinished(() => element.abort());
  return element;
}

/** For a close that only cleans up, in a test that may end in the middle of a session. */
function ignoreUndelivered(error: unknown): void {
  if (!(error instanceof RSerPoolError) || error.code !== 'undelivered') throw error;
}

export function newUser(registrars: readonly Registrar[], options: PoolUserOptions = {}): PoolUser {
  const user = new PoolUser({
    registrars: registrars.map(({ asapAddress }) => asapAddress),
    ...quickClient,
    ...options,
  });
  onTestFinished(() => user.close().catch(ignoreUndelivered));
  return user;
}

/** What the error of a close says, which must reject with `undelivered`. */
export async function undeliveredBy(
  closed: Promise<unknown>,
): Promise<Pick<RSerPoolError, 'message' | 'undelivered' | 'lostCount'> & { texts: string[] }> {
  await expect(closed).rejects.toMatchObject({ code: 'undelivered' });
  const { message, undelivered, lostCount } = (await closed.catch(
    (thrown: unknown) => thrown,
  )) as RSerPoolError;
  return {
    message,
    undelivered,
    lostCount,
    texts: undelivered.map(({ data }) => Buffer.from(data).toString()),
  };
}

/** Sends everything back with a mark. */
export function echo(mark: string): (session: ServedSession) => Promise<void> {
  return async (session) => {
    for await (const message of session) await session.send(`${mark}:${message.text()}`);
  };
}

/** The text of the reply to one request. */
export async function ask(session: Session, text: string): Promise<string> {
  return (await session.request(text)).text();
}

/** Lets the test say when a timeout is over. @returns a function that fires the timers that were set since, with exactly this delay */
export function timeoutsByHand(): (delayMs: number) => void {
  const spy = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => spy.mockRestore());
  return (delayMs) => {
    for (const [onExpiry] of spy.mock.calls.filter(([, ms]) => ms === delayMs)) onExpiry();
  };
}

/** Lets the clock advance by at most 1 ms for each turn of the event loop, so that a stalled process reaches no built-in time limit. */
export function ignoreStalls(): void {
  vi.useFakeTimers({ shouldAdvanceTime: true, advanceTimeDelta: 1 });
  onTestFinished(() => void vi.useRealTimers());
}
