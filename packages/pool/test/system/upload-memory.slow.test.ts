import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { expect, onTestFinished, test } from 'vitest';
import { PoolElement, Registrar, silent } from '../../src/index.ts';
import type { ServedSession } from '../../src/index.ts';
import { deferred } from '../../src/waiting.ts';

const mebibyte = 1_048_576;
/** The default of `maxQueuedBytes`, and what each message counts beside its data. */
const limitBytes = 16 * mebibyte;
const overheadBytes = 320;
const program = fileURLToPath(new URL('../processes/uploading-user.mjs', import.meta.url));

// Each upload is at least five times the limit.
test.each([
  { count: 270_000, sizeBytes: 1 },
  { count: 60_000, sizeBytes: 1_100 },
  { count: 80, sizeBytes: mebibyte },
])(
  'a client with commits and a heap of 48 MB uploads $count messages of $sizeBytes bytes through a stall and a failover',
  async ({ count, sizeBytes }) => {
    const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
    onTestFinished(() => registrar.stop());
    const registrars = [registrar.asapAddress];
    const fitting = Math.ceil(limitBytes / (sizeBytes + overheadBytes));
    const stalled = deferred<ServedSession>();
    let sessions = 0;
    let committed = 0;
    // The first session reads without committing, so the transport's backpressure does not limit the client.
    async function serve(session: ServedSession): Promise<void> {
      const isFirst = ++sessions === 1;
      let total = Number(Buffer.from(session.state ?? []).toString());
      const batch = [];
      for await (const message of session) {
        batch.push(message);
        if (isFirst && batch.length === fitting) stalled.resolve(session);
        if (isFirst || batch.length < 10) continue;
        total += batch.length;
        committed = total;
        await session.commit(batch.splice(0), { state: Buffer.from(`${total}`) });
      }
    }
    const element = await PoolElement.register({
      pool: 'uploads',
      commits: true,
      cookies: 'plain',
      serve,
      transport: 'tcp',
      registrars,
      log: silent,
    });
    onTestFinished(() => element.abort());
    const client = new Subprocess([
      process.execPath,
      '--max-old-space-size=48',
      '--expose-gc',
      program,
      JSON.stringify({ registrars, count, sizeBytes }),
    ]);
    onTestFinished(() => client.kill('SIGKILL'));

    expect(Number(await client.stdout.take())).toBe(fitting);
    (await stalled.promise).abort();
    const { peakBytes, endBytes, undelivered } = JSON.parse(await client.stdout.take()) as Record<
      string,
      number
    >;
    expect({ committed, undelivered }).toEqual({ committed: count, undelivered: 0 });
    // The transport has its own queue, and the log releases committed messages in blocks.
    expect(peakBytes).toBeLessThan(2.5 * limitBytes);
    expect(endBytes).toBeLessThan(4 * mebibyte);
  },
);
