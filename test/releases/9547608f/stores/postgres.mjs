// The store for PostgreSQL, as the manual of 1.0.0 prints it.
import pg from 'pg';

// Without these limits, connections that a failover has left silent would fill the pool.
const limits = { connectionTimeoutMillis: 5_000, query_timeout: 5_000 };
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL, ...limits });
db.on('error', (error) => console.error(error.message)); // or a broken idle connection ends the process

const store = {
  async get(name) {
    const { rows } = await db.query('SELECT tag, value FROM sessions WHERE name = $1', [name]);
    return rows[0];
  },
  async set(name, { tag, value }, expectedTag) {
    const insert = 'INSERT INTO sessions VALUES ($1, $2, $3) ON CONFLICT DO NOTHING';
    const update = 'UPDATE sessions SET tag = $2, value = $3 WHERE name = $1 AND tag = $4';
    const { rowCount } = await (expectedTag === ''
      ? db.query(insert, [name, tag, value])
      : db.query(update, [name, tag, value, expectedTag]));
    return rowCount === 1;
  },
};

export { db, store };
