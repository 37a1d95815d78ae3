import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, Registrar, silent } from 'rserpool';

/** Nobody is given up for its silence, however busy the machine is. */
export const common = { transport: 'tcp', timing: { heartbeatTimeoutMs: 90_000 }, log: silent };

export function startRegistrar(options = {}) {
  const timers = { keepAliveTimeoutMs: 90_000, maxTimeLastHeardMs: 90_000 };
  return Registrar.start({ ...common, asap: '127.0.0.1:0', enrp: '127.0.0.1:0', timers, ...options });
}

/** A server of the pool 'names', which answers each message with its name. */
export function startServer(name, registrar, options = {}) {
  return PoolElement.register({
    ...common,
    registrars: [registrar.asapAddress],
    pool: 'names',
    timeoutMs: 60_000,
    async serve(session) {
      for await (const _ of session) await session.send(name);
    },
    ...options,
  });
}

/** @returns the name of the server that answers a new session, or the error's code */
export async function whoAnswers(user, options) {
  try {
    const session = await user.openSession('names', options);
    const reply = await session.request('who');
    await session.close();
    return reply.text();
  } catch (error) {
    return error.code;
  }
}

/** Drops all packets to a TCP port. @returns a function that lets them pass again */
export function silence(port) {
  const table = `inet drop${port}`;
  const chain = 'in { type filter hook input priority 0; }';
  execFileSync('nft', [
    `add table ${table}; add chain ${table} ${chain}; add rule ${table} in tcp dport ${port} drop`,
  ]);
  return () => execFileSync('nft', [`delete table ${table}`]);
}

/** @returns whether the condition has come to hold in time */
export async function within(limitMs, holds) {
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += 50) {
    if (await holds()) return true;
    await sleep(50);
  }
  return false;
}
