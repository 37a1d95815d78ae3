// Real databases on loopback, and the manual's stores for them. All of it ends with the test.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { outputOf } from '@rserpool/runtime/child-process';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { freePorts } from '@rserpool/testkit';
import { Postgres } from '@rserpool/testkit/postgres';
import type { Redis } from 'ioredis';
import type pg from 'pg';
import type { Store } from 'rserpool/rpc';
import { onTestFinished, vi } from 'vitest';

export const root = fileURLToPath(new URL('../../../', import.meta.url));

export interface StoreFiles {
  readonly schema: string;
  readonly postgres: string;
  readonly redis: string;
}

export const todaysFiles: StoreFiles = {
  schema: 'examples/chat/server/schema.sql',
  postgres: 'examples/chat/server/store.ts',
  redis: 'examples/redis-store/store.ts',
};
export const filesOfRelease: StoreFiles = {
  schema: 'test/releases/9547608f/stores/schema.sql',
  postgres: 'test/releases/9547608f/stores/postgres.mjs',
  redis: 'test/releases/9547608f/stores/redis.mjs',
};

const ignore = (): void => undefined;

/** Each import has connections of its own. */
async function importAnew<Exports>(file: string, variable: string, url: string): Promise<Exports> {
  vi.resetModules();
  vi.stubEnv(variable, url);
  return (await import(root + file).finally(() => vi.unstubAllEnvs())) as Exports;
}

export async function openPostgresStore(
  url: string,
  files = todaysFiles,
): Promise<{ db: pg.Pool; store: Store }> {
  const opened = await importAnew<{ db: pg.Pool; store: Store }>(files.postgres, 'DATABASE_URL', url);
  onTestFinished(() => opened.db.end());
  return opened;
}

export async function openRedisStore(url: string, files = todaysFiles): Promise<{ store: Store }> {
  const opened = await importAnew<{ redis: Redis; store: Store }>(files.redis, 'REDIS_URL', url);
  opened.redis.on('error', ignore);
  onTestFinished(() => opened.redis.disconnect());
  return opened;
}

export const postgresUrl = (port: number): string => `postgres://postgres@127.0.0.1:${port}/postgres`;
export const redisUrl = (port: number): string => `redis://127.0.0.1:${port}`;

export async function startPostgres(files = todaysFiles): Promise<Postgres> {
  const postgres = await Postgres.start();
  onTestFinished(() => postgres.stop());
  await postgres.query(readFileSync(root + files.schema, 'utf8'));
  return postgres;
}

/** In transaction mode, with fewer connections than a store's pool has. @returns its port */
export async function startPgBouncer(postgres: Postgres): Promise<number> {
  const [[port = 0], folder] = [await freePorts(1), mkdtempSync(join(tmpdir(), 'rserpool-pgbouncer-'))];
  const settings = [
    '[databases]',
    `postgres = host=127.0.0.1 port=${postgres.port} user=postgres`,
    '[pgbouncer]',
    'listen_addr = 127.0.0.1',
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'auth_type = any',
    'pool_mode = transaction',
    'default_pool_size = 4',
    'server_login_retry = 1',
    process.getuid?.() === 0 ? 'user = nobody' : '',
  ];
  writeFileSync(join(folder, 'pgbouncer.ini'), `${settings.join('\n')}\n`);
  const server = new Subprocess(['pgbouncer', 'pgbouncer.ini'], { name: 'PgBouncer', cwd: folder });
  onTestFinished(async () => {
    await server.stop('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  await server.stderr.take((line) => line.includes('process up'));
  return port;
}

interface RedisServer {
  readonly port: number;
  readonly command: (...words: string[]) => Promise<string>;
  readonly restart: () => Promise<void>;
}

export async function startRedis(...more: string[]): Promise<RedisServer> {
  const [[port = 0], folder] = [await freePorts(1), mkdtempSync(join(tmpdir(), 'rserpool-redis-'))];
  const durable = ['--appendonly', 'yes', '--appendfsync', 'always', '--maxmemory-policy', 'noeviction'];
  const command = ['redis-server', '--bind', '127.0.0.1', '--port', String(port), ...durable, ...more];
  const boot = async (): Promise<Subprocess> => {
    const started = new Subprocess(command, { name: 'Redis', cwd: folder });
    await started.stdout.take((line) => line.includes('Ready to accept connections'));
    return started;
  };
  let server = await boot();
  onTestFinished(async () => {
    await server.stop('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  return {
    port,
    command: (...words: string[]) => outputOf('redis-cli', ['-h', '127.0.0.1', '-p', String(port), ...words]),
    restart: async (): Promise<void> => {
      await server.stop('SIGKILL');
      server = await boot();
    },
  };
}

/** A database's address. New connections go to the port `to`. After `silence`, the open ones carry nothing, not even their end. */
export async function startAddress(to: number): Promise<{ port: number; to: number; silence(): void }> {
  const [port = 0] = await freePorts(1);
  const [sockets, carrying] = [new Set<Socket>(), new Set<Socket>()];
  const address = { port, to, silence: () => carrying.clear() };
  const forward = (from: Socket, onto: Socket): void => {
    sockets.add(from);
    carrying.add(from);
    from.on('data', (data) => {
      if (carrying.has(from)) onto.write(data);
    });
    from.on('error', ignore).on('close', () => {
      if (carrying.has(from)) onto.destroySoon();
    });
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: address.to, noDelay: true });
    forward(near, far);
    forward(far, near);
  });
  await new Promise<void>((resolve) => void server.listen(port, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return address;
}
