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
