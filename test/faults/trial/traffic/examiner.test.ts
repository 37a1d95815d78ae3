// The episodes run against local objects that are broken on purpose.
import { afterEach, expect, test, vi } from 'vitest';
import { Draw } from '../draw.ts';
import type { Report } from '../events.ts';
import { Examiner, patienceMs } from './examiner.ts';
import type { Episode } from './examiner.ts';
import { fileEpisodes } from './file-episodes.ts';
import type { FilePools } from './file-episodes.ts';
import { Folder, files, partsOf } from './file-service.ts';
import type { File, FileCall } from './file-service.ts';

afterEach(() => vi.useRealTimers());

/** Three of everything, and no slow reader. */
class Small extends Draw {
  override magnitude(max: number): number {
    return Math.min(3, max);
  }

  override chance(): boolean {
    return false;
  }
}

const call: FileCall = { context: { onWork: () => undefined }, received: 0 };
const never = new Promise<never>(() => undefined);

async function reportsOf(episode: Episode): Promise<readonly Report[]> {
  const reports: Report[] = [];
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] });
  const run = new Examiner((report) => reports.push(report)).run('title', episode, new Small(1));
  await vi.advanceTimersByTimeAsync(10 * patienceMs);
  await run;
  return reports;
}

async function mishaps(
  name: keyof ReturnType<typeof fileEpisodes>,
  pools: object,
): Promise<readonly string[]> {
  const reports = await reportsOf(fileEpisodes(pools as FilePools)[name]);
  return [...new Set(reports.flatMap((report) => (report.event === 'mishap' ? report.kind : [])))];
}

function streaming(change: (parts: Buffer[]) => readonly (Buffer | Promise<never>)[]): object {
  async function* download(file: File): AsyncGenerator<Buffer> {
    const parts: Buffer[] = [];
    for await (const part of partsOf(file)) parts.push(part);
    yield* change(parts);
  }
  return { files: { download, replay: download } };
}

/** @param appends how often it does what `append` asks for */
function folders(appends: number, keepsState: boolean): object {
  const saved: Folder[] = [];
  const session = ({ from }: { from?: string } = {}): object => {
    const folder = (keepsState ? saved[Number(from)] : undefined) ?? new Folder();
    let last = Promise.resolve('');
    return {
      setCover: (bytes: Buffer) => folder.setCover(bytes, call),
      append(bytes: Buffer) {
        for (let count = 0; count < appends; count++) last = last.then(() => folder.append(bytes, call));
        return last;
      },
      ...{ put: folder.put.bind(folder), take: folder.take.bind(folder), state: folder.state.bind(folder) },
      save: () => String(saved.push(folder) - 1),
    };
  };
  return { folders: { session } };
}

test.each<[string, string[], (file: File) => unknown]>([
  ['right', [], (file) => files.read(file, call)],
  [
    'one bit off',
    ['wrong'],
    (file) => files.read(file, call).map((byte, at) => (at === 2 ? byte ^ 1 : byte)),
  ],
  ['that of another call', ['wrong'], (file) => files.read({ ...file, name: 'other' }, call)],
  ['an error', ['lost'], () => Promise.reject(new Error('no server'))],
  ['missing for one call', ['stuck'], (file) => (file.name.endsWith('-1') ? never : files.read(file, call))],
])('an answer that is %s: %j', async (_, kinds, read) => {
  expect(await mishaps('reads', { files: { read } })).toEqual(kinds);
});

test.each<[string, string[], Parameters<typeof streaming>[0]]>([
  ['is right', [], (parts) => parts],
  ['ends early', ['wrong'], (parts) => parts.slice(0, -1)],
  ['repeats its last item', ['wrong'], (parts) => [...parts, ...parts.slice(-1)]],
  ['is out of order', ['wrong'], (parts) => parts.toReversed()],
  ['never ends', ['stuck'], (parts) => [...parts, never]],
])('a stream that %s: %j', async (_, kinds, change) => {
  expect(await mishaps('downloads', streaming(change))).toEqual(kinds);
});

test('an upload that lacks a part is wrong', async () => {
  const upload = async (parts: AsyncGenerator<Buffer>): Promise<string> => (
    await parts.next(),
    files.upload(parts)
  );
  expect(await mishaps('uploads', { files })).toEqual([]);
  expect(await mishaps('uploads', { files: { upload } })).toEqual(['wrong']);
});

test('a session is wrong if a change counts twice, or if its token loses the state', async () => {
  expect(await mishaps('folders', folders(1, true))).toEqual([]);
  expect(await mishaps('folders', folders(2, true))).toEqual(['wrong']);
  expect(await mishaps('folders', folders(1, false))).toEqual(['wrong']);
});

test('a call that waits its turn is not stuck, but each long silence of its pool is reported', async () => {
  const after = (ms: number) => () => new Promise((resolve) => setTimeout(resolve, ms));
  const reports = await reportsOf((exam) =>
    exam.atOnce(3, (index) =>
      exam.answer({ pool: 'files', text: 'read()' }, after((index + 1) * 0.9 * patienceMs)),
    ),
  );
  expect(reports.map(({ event }) => event)).toEqual(['outage', 'outage', 'outage']);
});

const read = { pool: 'files', text: 'read()' };
const timeout = (done?: boolean): Error =>
  Object.assign(new Error('late'), { code: 'timeout', done: Promise.resolve(done) });
const kindsOf = (reports: readonly Report[]): readonly string[] =>
  reports.map((report) => (report.event === 'mishap' ? report.kind : report.event));

test('a timeout is no answer, so it does not end the silence of a pool', async () => {
  const failAfter = (ms: number) => () => new Promise((_, reject) => setTimeout(reject, ms, timeout()));
  const reports = await reportsOf((exam) =>
    exam.atOnce(3, (index) => exam.answer(read, failAfter(4_000 * (index + 1)))),
  );
  expect(kindsOf(reports)).toEqual(['lost', 'lost', 'outage', 'lost']);
});

test.each([
  [true, true, ['lost']],
  [false, false, ['lost']],
  [false, undefined, ['lost']],
  [true, false, ['lost', 'wrong']],
  [true, undefined, ['lost', 'wrong']],
  [false, true, ['lost', 'wrong']],
])(
  'after a timeout, where the call has counted: %s, and `done` is %s: %j',
  async (hasCounted, done, kinds) => {
    let count = 0;
    const reports = await reportsOf((exam) =>
      exam.inOrder([
        [read, () => Promise.reject(timeout(done)), () => ++count],
        [read, () => Promise.resolve(hasCounted ? 2 : 1), () => ++count],
      ]),
    );
    expect(kindsOf(reports)).toEqual(kinds);
  },
);

test('each try of a repeated call that fails is reported', async () => {
  const reports = await reportsOf((exam) => exam.insist(read, () => Promise.reject(timeout()), 3));
  expect(kindsOf(reports)).toEqual(['lost', 'lost', 'lost']);
});

test.each([
  [49, 1, []],
  [50, 1, ['crowd']],
  [4, 1_048_576, ['crowd']],
])('%i calls of %i bytes at once: %j', async (count, sizeBytes, kinds) => {
  const reports = await reportsOf((exam) =>
    exam.atOnce(count, () => exam.answer({ ...read, sizeBytes }, () => Promise.resolve())),
  );
  expect(kindsOf(reports)).toEqual(kinds);
});

test('an error is right only if the local object throws one with the same code', async () => {
  const fail = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code }));
  const kinds = async (remote: () => Promise<unknown>): Promise<readonly unknown[]> => {
    const reports = await reportsOf((exam) =>
      exam.same({ pool: 'carts', text: 'add()' }, remote, fail('unknown-sku')),
    );
    return reports.map((report) => report.event === 'mishap' && report.kind);
  };
  expect(await kinds(fail('unknown-sku'))).toEqual([]);
  expect(await kinds(fail('timeout'))).toEqual(['lost']);
  expect(await kinds(() => Promise.resolve(1))).toEqual(['wrong']);
});

test.each([
  ['one long episode is not stuck', 4, 1, []],
  ['short episodes is stuck', 1, 12, ['stuck']],
])('a call that waits beside %s', async (_, calls, episodes, kinds) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] });
  const found: string[] = [];
  const examiner = new Examiner((report) => report.event === 'mishap' && found.push(report.kind));
  const waits = (count: number, ms: number): Promise<unknown> =>
    examiner.run(
      'title',
      async (exam) => {
        for (let call = 0; call < count; call++)
          await exam.answer(
            { pool: 'files', text: 'read()' },
            () => new Promise((resolve) => setTimeout(resolve, ms)),
          );
      },
      new Small(1),
    );
  const others = async (): Promise<void> => {
    for (let episode = 0; episode < episodes; episode++) await waits(calls, 0.4 * patienceMs);
  };
  await Promise.all([waits(1, 1.7 * patienceMs), others(), vi.advanceTimersByTimeAsync(10 * patienceMs)]);
  expect(found).toEqual(kinds);
});

test.each([
  ['overloaded', ['overloaded', 'overloaded']],
  ['failed', ['failed']],
  [undefined, ['unfinished']],
])('an order that is unfinished because of %s is reported as %j', async (cause, codes) => {
  const error = Object.assign(new Error('unfinished'), { code: 'unfinished', data: { cause } });
  const order = { pool: 'carts', text: 'checkOut()' };
  const reports = await reportsOf(async (exam) => exam.insist(order, () => Promise.reject(error), 2));
  expect(reports).toMatchObject(codes.map((code) => ({ event: 'mishap', code })));
});
