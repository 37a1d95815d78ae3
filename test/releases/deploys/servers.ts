// The servers of the generated programs. A client sends numbered rows or one job, and at last the message 'total'.
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServedSession } from 'rserpool';

export const rowCount = 60;

export interface ServerContext {
  readonly session: ServedSession;
  /** Writes a row to the database, which counts the writes. */
  readonly store: (row: number) => Promise<void>;
  /** The session's state, restored after a failover: the rows that it includes. */
  readonly rows: number[];
  readonly save: () => void;
}

export interface ServerKind {
  /** With 'acknowledged', the client waits for a reply to each row. With 'login', it first sends that request. */
  readonly protocol: 'requests' | 'upload' | 'login' | 'acknowledged' | 'job';
  /** What must have each row exactly once. A server that counts in its state has idempotent writes. */
  readonly countsIn: 'database' | 'state';
  serve(context: ServerContext): Promise<void>;
}

type OnRow = (row: number) => Promise<void>;

async function handle({ session, rows, save }: ServerContext, text: string, onRow: OnRow): Promise<void> {
  if (text === 'login') save();
  if (text === 'login' || text === 'total') await session.send(JSON.stringify(rows));
  else await onRow(Number(text));
}

async function eachRow(context: ServerContext, onRow: OnRow): Promise<void> {
  for await (const message of context.session) await handle(context, message.text(), onRow);
}

const collect = (context: ServerContext): Promise<void> => eachRow(context, context.store);

function reply(context: ServerContext): Promise<void> {
  const { session, store, rows, save } = context;
  return eachRow(context, async (row) => {
    await store(row);
    if (!rows.includes(row)) rows.push(row);
    save();
    await session.send(String(row));
  });
}

/** One message starts the job, and a restored state resumes it. */
function job(afterPart: (context: ServerContext) => unknown): ServerKind {
  async function work(context: ServerContext, firstPart: number): Promise<void> {
    const { session, store, rows } = context;
    for (let part = firstPart; part < rowCount; part++) {
      await store(part);
      rows.push(part);
      await afterPart(context);
    }
    await session.send('done');
  }
  return {
    protocol: 'job',
    countsIn: 'state',
    serve(context) {
      // oxlint-disable-next-line typescript/no-misused-promises -- the session handles a listener's rejection
      context.session.on('state', () => work(context, context.rows.length));
      return eachRow(context, () => work(context, 0));
    },
  };
}

export const servers = {
  replies: { protocol: 'requests', countsIn: 'state', serve: reply },
  acknowledges: { protocol: 'acknowledged', countsIn: 'state', serve: reply },
  'accepts-then-acknowledges': {
    protocol: 'acknowledged',
    countsIn: 'state',
    serve: (context) =>
      eachRow(context, async (row) => {
        if (!context.rows.includes(row)) context.rows.push(row);
        context.save();
        await context.session.send('accepted');
        await context.store(row);
        context.save();
        await context.session.send(String(row));
      }),
  },
  'acknowledges-then-saves': {
    protocol: 'acknowledged',
    countsIn: 'state',
    serve: (context) =>
      eachRow(context, async (row) => {
        await context.store(row);
        await context.session.send(String(row));
        context.rows.push(row);
        context.save();
      }),
  },
  collector: { protocol: 'upload', countsIn: 'database', serve: collect },
  'collector-with-login': { protocol: 'login', countsIn: 'database', serve: collect },
  'collector-with-cleanup': {
    protocol: 'upload',
    countsIn: 'database',
    serve: (context) => collect(context).finally(() => sleep(600)),
  },
  pipeline: {
    protocol: 'upload',
    countsIn: 'database',
    serve(context) {
      const write = (message: { text(): string }, _: unknown, done: (error?: Error) => void): void =>
        void handle(context, message.text(), context.store).then(() => done(), done);
      return pipeline(context.session, new Writable({ objectMode: true, highWaterMark: 1, write }));
    },
  },
  'stores-then-saves': {
    protocol: 'upload',
    countsIn: 'state',
    serve: (context) =>
      eachRow(context, async (row) => {
        await context.store(row);
        context.rows.push(row);
        context.save();
      }),
  },
  'saves-then-stores': {
    protocol: 'upload',
    countsIn: 'state',
    serve: (context) =>
      eachRow(context, async (row) => {
        context.rows.push(row);
        context.save();
        await context.store(row);
      }),
  },
  'saves-in-batches': {
    protocol: 'upload',
    countsIn: 'state',
    async serve(context) {
      await eachRow(context, async (row) => {
        await context.store(row);
        if (context.rows.push(row) % 7 === 0) context.save();
      });
      context.save();
    },
  },
  'stores-in-batches': {
    protocol: 'upload',
    countsIn: 'database',
    async serve(context) {
      const batch: number[] = [];
      const flush = async (): Promise<void> => {
        await Promise.all(batch.splice(0).map(context.store));
      };
      await eachRow(context, async (row) => {
        if (batch.push(row) === 4) await flush();
      });
      await flush();
    },
  },
  'job-with-progress': job(({ session, save }) => {
    save();
    return session.send('part');
  }),
  'quiet-job': job(({ save }) => save()),
  'job-without-checkpoints': job(() => undefined),
} satisfies Record<string, ServerKind>;
