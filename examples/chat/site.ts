// Starts the chat on this machine. The registrar and billing run in this process, the front end and each chat server in their own.
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Registrar, serve } from 'rserpool';
import type { ServerHook } from 'rserpool';
import { billing } from './billing.ts';

export interface Site {
  readonly url: string;
  /** Starts a chat server, and then ends the one before it. Resolves when that one is gone. */
  replaceServer(version: 1 | 2, signal: 'SIGKILL' | 'SIGTERM'): Promise<{ oldPid: number; newPid: number }>;
}

interface Program {
  readonly child: ChildProcess;
  /** What it has sent when it was ready. */
  readonly message: string;
  readonly ended: Promise<unknown>;
}

/** @param around runs around each call to billing */
export async function startSite(around: readonly ServerHook[] = []): Promise<Site> {
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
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
      child.once('message', (message: string) => resolve({ child, message, ended }));
      child.once('exit', () => reject(new Error(`${name} has ended before it was ready`)));
    });
  }

  await serve('billing', billing, {
    registrars: [registrar.asapAddress],
    methods: ['charge', 'totalCents'],
    around,
    signals: false,
  });
  const [frontEnd, first] = await Promise.all([start('front-end'), start('version-1')]);
  let server = first;
  return {
    url: frontEnd.message,
    async replaceServer(version, signal) {
      const old = server;
      server = await start(`version-${version}`);
      old.child.kill(signal);
      await old.ended;
      return { oldPid: old.child.pid ?? 0, newPid: server.child.pid ?? 0 };
    },
  };
}
