import { db } from './store.ts';

/** An entry's name is the pool's name, a slash and the session's id. */
export async function sessionIds(pool: string): Promise<string[]> {
  const select = 'SELECT name FROM sessions WHERE starts_with(name, $1) ORDER BY name';
  const { rows } = await db.query<{ name: string }>(select, [`${pool}/`]);
  return rows.map(({ name }) => name.slice(pool.length + 1));
}
