// Starts the chat on this machine. The registrar and billing run in this process, all others in their own.
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Registrar, serve } from 'rserpool/rpc';
import type { ServerHook } from 'rserpool/rpc';
import { billing } from './billing.ts';
import { type FrontDoor, startFrontDoor } from './front-door.ts';

export interface Site extends FrontDoor {
  /** Starts a chat server, and then ends the one before it. Resolves when that one is gone. */
  replaceServer(version: 1 | 2, signal: 'SIGKILL' | 'SIGTERM'): Promise<{ oldPid: number; newPid: number }>;
}

interface Program {
  readonly child: ChildProcess;
  readonly ended: Promise<unknown>;
}

/** @param around runs around each call to billing */
export async function startSite(around: readonly ServerHook[] = []): Promise<Site> {
  const registrar = await Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    transport: 'sctp-udp',
  });
  const env = {
    ...process.env,
    RSERPOOL_REGISTRAR: registrar.asapAddress,
    RSERPOOL_KEY: randomBytes(32).toString('hex'),
  };
  const children = new Set<ChildProcess>();
  process.on('exit', () => children.forEach((child) => child.kill('SIGKILL')));
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

  function start(name: string): Promise<Program> {
    const child = fork(new URL(`${name}.ts`, import.meta.url), { env });
    const ended = new Promise((resolve) => child.once('exit', resolve)).then(() => children.delete(child));
    children.add(child);
    return new Promise((resolve, reject) => {
      child.once('message', () => resolve({ child, ended }));
      child.once('exit', () => reject(new Error(`${name} has ended before it was ready`)));
    });
  }

  await serve('billing', billing, {
    registrars: [registrar.asapAddress],
    methods: ['charge', 'totalCents'],
    around,
    signals: false,
  });
  const [frontDoor, first] = await Promise.all([
    startFrontDoor(env, (child) => children.add(child)),
    start('version-1'),
  ]);
  let server = first;
  return {
    ...frontDoor,
    async replaceServer(version, signal) {
      const old = server;
      server = await start(`version-${version}`);
      old.child.kill(signal);
      await old.ended;
      return { oldPid: old.child.pid ?? 0, newPid: server.child.pid ?? 0 };
    },
  };
}
