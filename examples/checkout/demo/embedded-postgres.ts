import { PGlite } from '@electric-sql/pglite';
import { PGLiteSocketServer } from '@electric-sql/pglite-socket';

/** Starts an in-memory Postgres, and returns its URL. It runs in the demo's process, so it outlives killed servers. */
export async function startEmbeddedPostgres(): Promise<string> {
  const db = await PGlite.create();
  const server = new PGLiteSocketServer({ db, host: '127.0.0.1', port: 0, maxConnections: 1_000 });
  await server.start();
  return `postgres://postgres@${server.getServerConn()}/postgres?sslmode=disable`;
}
