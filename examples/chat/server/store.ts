// Keeps named sessions in PostgreSQL, in the table of schema.sql.
import pg from 'pg';
import type { Store, StoreEntry } from 'rserpool/rpc/handler';

const limits = { connectionTimeoutMillis: 5_000, query_timeout: 5_000 }; // drop silent connections
export const db = new pg.Pool({ connectionString: process.env['DATABASE_URL'], ...limits });
db.on('error', (error) => console.error(error.message));

// Replicas reject the DELETE, which prevents stale reads.
const select = `WITH guard AS (DELETE FROM sessions WHERE false)
  SELECT tag, value FROM sessions WHERE name = $1`;
const insert = `INSERT INTO sessions (name, tag, value, unfinished)
  VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING`;
const update = `UPDATE sessions SET (tag, value, unfinished, written_at) = ($2, $3, $4, now())
  WHERE name = $1 AND tag = $5`;
const list = 'SELECT name FROM sessions WHERE unfinished AND starts_with(name, $1)';

export const store: Store = {
  get: async (name) => (await db.query<StoreEntry>(select, [name])).rows[0],
  async set(name, { tag, value }, expectedTag, facts) {
    const row = [name, tag, value, facts?.isUnfinished ?? false];
    const written = expectedTag === '' ? db.query(insert, row) : db.query(update, [...row, expectedTag]);
    return (await written).rowCount === 1;
  },
  delete: (name) => db.query('DELETE FROM sessions WHERE name = $1', [name]),
  listUnfinished: async (prefix) => (await db.query(list, [prefix])).rows.map((row) => row.name),
};
