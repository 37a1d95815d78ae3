import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import type { Log, ServedSession, SessionOptions } from '../src/index.ts';
import { newUser, startElement, startRegistrar } from './world.ts';
import type { ElementOptions } from './world.ts';

export const textOf = (bytes: Uint8Array = new Uint8Array()): string => Buffer.from(bytes).toString();

/** The first id seals. */
export function keysOf(...ids: [number, ...number[]]): {
  keys: Map<number, Uint8Array>;
  sealingKeyId: number;
} {
  return { keys: new Map(ids.map((id) => [id, Buffer.alloc(32, id)])), sealingKeyId: ids[0] };
}

/** The state is all messages joined, so it shows losses, repeats and their order. It throws at the message '!'. */
export async function join(served: ServedSession): Promise<void> {
  let joined = textOf(served.state);
  for await (const message of served) {
    if (message.text() === '!') throw new Error('a bad message');
    joined += message.text();
    await served.commit(message, { state: Buffer.from(joined), reply: joined });
  }
}

/** A `serve` that hands its sessions to the test, and keeps them open. */
export function byHand(
  onSession: (served: ServedSession) => unknown,
): (served: ServedSession) => Promise<void> {
  return async (served) => {
    onSession(served);
    await once(served, 'end');
  };
}

/** A resumable server with commits, and a client. `warnings` has the text of each event's last entry. */
// oxlint-disable-next-line typescript/explicit-module-boundary-types -- the members speak for themselves
export async function startCommitPool(options: ElementOptions = {}) {
  const warnings = new Map<string, string>();
  const log: Log = (level, event, fields) => {
    if (level === 'warn' || level === 'error') warnings.set(event, String(fields?.['text']));
  };
  // The environment can select TLS, so all three read it or none does.
  const environment = options.environment === false && { environment: false };
  const registrar = await startRegistrar({ ...environment });
  const shared = { ...environment, log, timing: { closeTimeoutMs: 60_000 } };
  const addServer = (more: ElementOptions = {}) =>
    startElement([registrar], {
      ...shared,
      commits: true,
      resumable: more.commits !== false,
      cookies: keysOf(1),
      serve: join,
      ...more,
    });
  const element = await addServer(options);
  const user = newUser([registrar], shared);
  const open = async (more: SessionOptions = {}) => {
    const defaults = { commits: true, retryDelayMs: { min: 1, max: 20 }, timeoutMs: 60_000 };
    const session = await user.openSession('TestPool', { ...defaults, ...more });
    onTestFinished(() => session.abort());
    return session;
  };
  return { element, user, warnings, addServer, open };
}
