import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { posix, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { extract, pack } from 'tar-stream';
import type { Attempt } from '../client/attempt.ts';
import type { ReceivedFile } from '../client/scratch-folder.ts';
import { ConversationEnd } from '../conversation.ts';
import type { InputFile, JobEnd, JobRequest } from '../conversation.ts';
import { isIn, readWhole, wantedPath } from '../file-transfer.ts';
import { shellQuoted } from '../engine/command-template.ts';

/** The same for all files, so that an archive is the same when it is made again. `tar` warns of 1970. */
const modifiedAt = new Date('2001-09-09');

/** A job in the form that RSPLIB wants. */
export interface JobPackage {
  readonly content: AsyncIterable<Uint8Array>;
  /** What many jobs need. Elements of RSPLIB keep it by its SHA-1. */
  readonly environment?: { readonly hash: Uint8Array; readonly content: AsyncIterable<Uint8Array> };
}

/** Packs the jobs of a run for elements of RSPLIB. */
export class JobPackages {
  readonly #directory: string;
  readonly #basefiles: readonly string[];
  readonly #isSigned: boolean;
  /** SHA-1 of environments, by the list of their files. */
  readonly #hashes = new Map<string, Promise<Uint8Array>>();

  /** @param basefiles files and folders that all jobs need */
  constructor(directory: string, basefiles: readonly string[], isSigned: boolean) {
    this.#directory = directory;
    this.#basefiles = basefiles;
    this.#isSigned = isSigned;
  }

  /** @returns an option of `rserpool run` that RSPLIB cannot obey */
  unknownOption({ environment, timeMs, memoryBytes }: JobRequest): string | undefined {
    const options = {
      '--env and --setup': environment !== undefined,
      '--time': timeMs !== undefined,
      '--memory': memoryBytes !== undefined,
      '--sign': this.#isSigned,
    };
    return Object.entries(options).find(([, isGiven]) => isGiven)?.[0];
  }

  async pack(request: JobRequest): Promise<JobPackage> {
    const isShared = ({ path }: InputFile): boolean => this.#basefiles.some((name) => isIn(path, name));
    const script = Buffer.from(scriptFor(request));
    const content = archiveOf([
      { name: 'ssrun', sizeBytes: script.length, mode: 0o755, content: [script] },
      ...(request.stdin === undefined ? [] : [this.#entry(request.stdin, 'stdin')]),
      ...request.files.filter((file) => !isShared(file)).map((file) => this.#entry(file)),
    ]);
    const shared = request.files.filter(isShared);
    const newArchive = (): AsyncIterable<Uint8Array> => archiveOf(shared.map((file) => this.#entry(file)));
    if (shared.length === 0) return { content };
    const key = JSON.stringify(shared);
    const hash = this.#hashes.getOrInsertComputed(key, () => sha1(newArchive()));
    return { content, environment: { hash: await hash, content: newArchive() } };
  }

  #entry({ path, sizeBytes, mode }: InputFile, name = posix.join('job', path)): PackedFile {
    return { name, sizeBytes, mode, content: readWhole(resolve(this.#directory, path), sizeBytes) };
  }
}

interface PackedFile {
  readonly name: string;
  readonly sizeBytes: number;
  readonly mode: number;
  readonly content: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/** A tar archive, which is made while it is read. */
async function* archiveOf(files: Iterable<PackedFile>): AsyncGenerator<Uint8Array> {
  const archive = pack();
  const fill = async (): Promise<void> => {
    for (const { name, sizeBytes: size, mode, content } of files)
      await pipeline(content, archive.entry({ name, size, mode, mtime: modifiedAt }));
    archive.finalize();
  };
  fill().catch((thrown: unknown) => archive.destroy(thrown instanceof Error ? thrown : undefined));
  yield* archive as AsyncIterable<Uint8Array>;
}

async function sha1(content: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const hash = createHash('sha1');
  for await (const part of content) hash.update(part);
  return hash.digest();
}

/** The job has a folder of its own, so that no name can be that of a file of RSPLIB or of this script. */
function scriptFor({ command, variables, returns, returnsFailed, stdin }: JobRequest): string {
  const settings = Object.entries(variables).map(([name, value]) => shellQuoted(`${name}=${value}`));
  const paths = returns.map((path) => shellQuoted(posix.join('job', path)));
  return `#!/bin/sh
shell=/bin/bash
[ -x $shell ] || shell=/bin/sh
mkdir -p job
[ -z "$2" ] || tar -xf "$2" || exit
(cd job && exec env ${settings.join(' ')} $shell -c ${shellQuoted(command)}) <${stdin === undefined ? '/dev/null' : 'stdin'} >stdout 2>stderr
code=$?
echo $code >exit-code
result=$1
set -- exit-code stdout stderr
${returnsFailed === true ? '' : '[ $code = 0 ] && '}for path in ${paths.join(' ')}; do
  [ -e "$path" ] && set -- "$@" "$path"
done
tar -chf "$result" "$@" 2>/dev/null
exit 0 # tar fails if a link leads nowhere, but has packed all others
`;
}

/** Reads what the script has left. Takes only files that the user wants, and none of them gets its name here. */
export async function unpack(
  archive: string,
  returns: readonly string[],
  runtimeMs: number,
  outputs: Pick<Attempt, 'stdout' | 'stderr'>,
  newPath: () => string,
): Promise<{ readonly end: JobEnd; readonly files: readonly ReceivedFile[] }> {
  const files: ReceivedFile[] = [];
  let exitCode = '';
  const found: string[] = [];
  const entries = extract();
  const reading = pipeline(createReadStream(archive), entries);
  reading.catch(() => undefined); // the loop has the same error, perhaps later
  try {
    for await (const entry of entries) {
      const { name, type, mode } = entry.header;
      const parts = entry as AsyncIterable<Buffer>;
      if (name === 'exit-code') for await (const part of parts) exitCode += part.toString();
      else if (name === 'stdout' || name === 'stderr')
        for await (const part of parts) await outputs[name].append(part);
      else if (type === 'file' || type === 'directory') {
        const path = wantedPath(name.replace(/^job\//, ''), returns);
        found.push(path);
        if (type === 'file') {
          const receivedAt = newPath();
          await pipeline(entry, createWriteStream(receivedAt, { mode: 0o600 }));
          files.push({ path, receivedAt, mode: mode & 0o777 });
        }
      }
      entry.resume();
    }
    await reading;
  } catch (cause) {
    if (cause instanceof Error && 'syscall' in cause) throw cause; // the disk is full, for example
    throw new ConversationEnd('the result is malformed', { cause });
  }
  if (exitCode === '') throw new ConversationEnd('the result has no exit code');
  const missing =
    Number(exitCode) === 0 ? returns.filter((name) => !found.some((path) => isIn(path, name))) : [];
  const end = {
    type: 'ended' as const,
    exitCode: Number(exitCode),
    signal: 0,
    runtimeMs,
    files: [],
    missing,
  };
  return { end, files };
}
