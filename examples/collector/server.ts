// Stores the readings of devices in PostgreSQL. Each device's totals are the state of its session.
import { setTimeout as sleep } from 'node:timers/promises';
import { DatabaseError, Pool } from 'pg';
import { PoolElement, type ServedSession } from 'rserpool';

const database = new Pool({
  connectionString: process.env['DATABASE_URL'],
  connectionTimeoutMillis: 5_000,
  // A failover can leave connections silent. After this time, the query fails and the pool drops its connection.
  query_timeout: 10_000,
});
database.on('error', (error) => console.error(`An idle database connection failed: ${error.message}`));

// A batch can run twice, so its rows may exist. The sum includes them, because the state does not yet.
// A row that exists with other values comes from another file.
const insert = `
  WITH batch AS (SELECT * FROM json_populate_recordset(NULL::readings, $1)),
       conflicts AS (SELECT line FROM batch JOIN readings USING (device, line) WHERE batch <> readings),
       inserted AS (INSERT INTO readings SELECT * FROM batch WHERE NOT EXISTS (TABLE conflicts) ON CONFLICT DO NOTHING)
  SELECT coalesce(sum(watt_hours), 0)::float8 AS "wattHours", (SELECT min(line) FROM conflicts) AS "conflictingLine"
  FROM batch`;

interface Stored {
  wattHours: number;
  conflictingLine: number | null;
}

/** Retries an outage until the session ends. */
async function store(rows: object[], signal: AbortSignal): Promise<Stored> {
  for (;;) {
    try {
      return (await database.query(insert, [JSON.stringify(rows)])).rows[0];
    } catch (error) {
      // The SQLSTATE classes 22 and 23 are invalid data and violated constraints.
      const isBadData = error instanceof DatabaseError && /^2[23]/.test(error.code ?? '');
      if (isBadData) throw error;
      console.error(`Retrying a batch: ${String(error)}`);
      await sleep(1_000, undefined, { signal });
    }
  }
}

function rowOf(text: string): object {
  const { device, line, reading } = JSON.parse(text);
  return { ...JSON.parse(reading), device, line };
}

async function serve(session: ServedSession): Promise<void> {
  const totals = session.state ? JSON.parse(session.state.text()) : { version: 1, count: 0, wattHours: 0 };
  if (totals.version !== 1) return session.reject(); // a newer server may be able to read it

  for await (const batch of session.batches({ maxMessages: 100, maxWaitMs: 20 })) {
    const texts = batch.map((message) => message.text());
    const rows = texts.filter((text) => text !== 'totals').map(rowOf);
    const { wattHours, conflictingLine } = await store(rows, session.signal);
    if (conflictingLine !== null) {
      const message = `Line ${conflictingLine} of this device is stored with other values. Upload a new file under a new device name.`;
      return session.fail({ code: 'other-file', message });
    }
    totals.wattHours += wattHours;
    totals.count += rows.length;
    const reply = texts.at(-1) === 'totals' ? `${totals.count} readings, ${totals.wattHours} Wh` : undefined;
    await session.commit(batch, { state: JSON.stringify(totals), reply });
  }
}

await PoolElement.register({
  pool: 'readings',
  serve,
  commits: true,
  resumable: true,
  healthy: () => database.query('SELECT FROM readings LIMIT 0').then(() => true),
});
console.log('Serving the pool readings');
