// Traffic for the file service: from one byte to the size limit, and from 1 to 200 at once.
import { setTimeout as sleep } from 'node:timers/promises';
import type { CallError, Methods, Sessions } from 'rserpool/rpc';
import type { Draw } from '../draw.ts';
import type { Episode, Exam } from './examiner.ts';
import { Folder, bytesOf, files, partsOf } from './file-service.ts';
import type { File, FileCall } from './file-service.ts';

export const maxAtOnce = 200;
/** The limit of an input, a result, an item or a part. */
const maxValueBytes = 1_020 * 1_024;
/** In base64 and with the other field, it is just below the limit of a state. */
const maxCoverBytes = 48_000;
/** More than a client keeps of an upload. */
const maxEpisodeBytes = 20 * 1_048_576;
const maxParts = 300;

const local: FileCall = { context: { onWork: () => undefined }, received: 0 };

export interface FilePools {
  readonly files: Methods<typeof files>;
  readonly folders: Sessions<Folder>;
}

/** How many at once, and the bytes that each may move. */
function crowd(draw: Draw): readonly [count: number, shareBytes: number] {
  const count = draw.magnitude(maxAtOnce);
  return [count, Math.floor(maxEpisodeBytes / count)];
}

function fileOf(draw: Draw, shareBytes: number, mostParts: number): File {
  const partBytes = draw.magnitude(Math.min(maxValueBytes, shareBytes));
  const parts = draw.magnitude(Math.min(mostParts, Math.floor(shareBytes / partBytes)));
  return { name: String(draw.nextUint32()), parts, partBytes };
}

function about(pool: string, method: string, file: File): { pool: string; text: string; sizeBytes: number } {
  return { pool, text: `${method}(${JSON.stringify(file)})`, sizeBytes: file.parts * file.partBytes };
}

async function* watched(file: File, onPart: () => void): AsyncGenerator<Buffer> {
  for await (const part of partsOf(file)) {
    onPart();
    yield part;
  }
}

/** Many files of one shape, so that the large ones come together. */
function alike(
  exam: Exam,
  draw: Draw,
  mostParts: number,
  use: (file: File, index: number) => Promise<void>,
): Promise<void> {
  const [count, shareBytes] = crowd(draw);
  const file = fileOf(draw, shareBytes, Math.min(mostParts, Math.ceil((10 * maxParts) / count)));
  return exam.atOnce(count, (index) => use({ ...file, name: `${file.name}-${index}` }, index));
}

/** One small call to each pool. */
export function knockAt(pools: FilePools): Episode {
  return (exam) =>
    exam.atOnce(2, (index) =>
      index === 0
        ? exam.same(
            { pool: 'files', text: "echo('')" },
            () => pools.files.echo(''),
            () => '',
          )
        : exam.same(
            { pool: 'folders', text: 'state()' },
            () => pools.folders.session().state(),
            () => new Folder().state(),
          ),
    );
}

export function fileEpisodes(
  pools: FilePools,
): Record<'reads' | 'writes' | 'downloads' | 'uploads' | 'folders', Episode> {
  const remote = pools.files;
  return {
    reads: (exam, draw) =>
      alike(exam, draw, 1, (file) =>
        exam.same(
          about('files', 'read', file),
          () => remote.read(file),
          () => files.read(file, local),
        ),
      ),

    writes: (exam, draw) =>
      alike(exam, draw, 1, (file, index) => {
        const bytes = bytesOf(file.name, file.partBytes);
        if (index % 2 === 0)
          return exam.same(
            about('files', 'checksum', file),
            () => remote.checksum(bytes),
            () => files.checksum(bytes, local),
          );
        const text = `${bytes.toString('base64').slice(0, Math.max(0, bytes.length - 8))}ä€`;
        return exam.same(
          about('files', 'echo', file),
          () => remote.echo(text),
          () => text,
        );
      }),

    downloads(exam, draw) {
      const method = draw.oneOf(['download', 'replay'] as const);
      const [isSlow, leaves] = [draw.chance(0.3), draw.chance(0.3)];
      return alike(exam, draw, maxParts, (file, index) =>
        exam.sameItems(
          about('files', method, file),
          remote[method](file),
          files[method](file, local),
          async (count) => {
            if (isSlow) await sleep(3_000 / file.parts);
            return !(leaves && index % 2 === 1 && count > file.parts / 2);
          },
        ),
      );
    },

    uploads: (exam, draw) =>
      alike(exam, draw, maxParts, (file) =>
        exam.same(
          { ...about('files', 'upload', file), isUpload: true },
          (onPart) => remote.upload(watched(file, onPart)),
          () => files.upload(partsOf(file)),
        ),
      ),

    folders(exam, draw) {
      const [count, shareBytes] = crowd(draw);
      const lives = Array.from({ length: count }, () =>
        draw
          .shuffled(folderSteps)
          .map((step) => [step, fileOf(draw, Math.floor(shareBytes / 4), 12)] as const),
      );
      return exam.atOnce(count, (index) => useFolder(exam, pools.folders, lives[index] ?? []));
    },
  };
}

const folderSteps = ['setCover', 'append', 'put', 'take', 'save', 'abort'] as const;

async function useFolder(
  exam: Exam,
  pool: Sessions<Folder>,
  steps: readonly (readonly [(typeof folderSteps)[number], File])[],
): Promise<void> {
  const twin = new Folder();
  let folder = pool.session();
  for (const [step, file] of steps) {
    const operation = about('folders', step, file);
    const { name, parts, partBytes } = file;
    if (step === 'setCover') {
      const bytes = bytesOf(name, Math.min(maxCoverBytes, partBytes));
      await exam.same(
        { ...operation, sizeBytes: 2 * bytes.length },
        () => folder.setCover(bytes),
        () => twin.setCover(bytes, local),
      );
    } else if (step === 'append') {
      await exam.inOrder(
        Array.from({ length: parts }, (_, part) => {
          const bytes = bytesOf(`${name}/${part}`, partBytes);
          return [
            { ...operation, sizeBytes: partBytes },
            () => folder.append(bytes),
            () => twin.append(bytes, local),
          ];
        }),
      );
    } else if (step === 'put')
      await exam.same(
        { ...operation, isUpload: true },
        (onPart) => folder.put({ name, data: watched(file, onPart) }),
        () => twin.put({ name, data: partsOf(file) }),
      );
    else if (step === 'take') await exam.sameItems(operation, folder.take(file), twin.take(file));
    else if (step === 'save')
      folder = pool.session({
        from: await exam.answer({ pool: 'folders', text: 'save()' }, () => folder.save()),
      });
    else {
      const bytes = bytesOf(name, partBytes);
      const isDone = await exam.answer({ ...operation, sizeBytes: partBytes }, () =>
        folder.append(bytes, { signal: AbortSignal.timeout(parts) }).then(() => true, doneIfAborted),
      );
      if (isDone === true) await twin.append(bytes, local);
    }
  }
  await exam.same(
    { pool: 'folders', text: `state() after ${steps.map(([step]) => step).join(' ')}` },
    () => folder.state(),
    () => twin.state(),
  );
}

function doneIfAborted(thrown: unknown): Promise<boolean | undefined> {
  if ((thrown as CallError).code !== 'aborted') throw thrown;
  return (thrown as CallError).done;
}
