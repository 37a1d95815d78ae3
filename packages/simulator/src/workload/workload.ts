import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { messageOf } from '@rserpool/runtime';
import { transcodeToUtf8 } from '@rserpool/runtime/text';
import type { Workload } from '../scenario.ts';
import { formatOf, isLog, readAccessLog, sampleOf } from './access-log.ts';
import { wishesOf } from './csv-columns.ts';
import { layoutOf, readCsvTable } from './csv-table.ts';
import { recipeAdvice, recipeFormat } from './log-recipes.ts';
import { nginxFormat } from './nginx-log.ts';
import type { LogFormat, Recording } from './recording.ts';

const mostBytes = 2 ** 30;

/** The last one that this thread has read: a campaign replays one file many times. */
let last: { readonly key: string; readonly recording: Recording } | undefined;

/**
 * Reads a file of recorded requests, for {@link Scenario.workload}: a CSV table, lines of JSON, or a proxy's access log.
 * @param columns of a table or of JSON, where their names do not say them: `arrival=ts:s`
 * @param logFormat `envoy`, `traefik`, `caddy`, `alb`, or the `log_format` with which nginx has written the file
 * @throws RangeError that names the file and what is wrong with it
 */
export function openWorkload(path: string, columns: readonly string[] = [], logFormat?: string): Workload {
  return naming(path, () => {
    const bytes = bytesOf(path);
    const file = {
      path,
      columns,
      ...(logFormat && { logFormat }),
      sizeBytes: bytes.length,
      sha256: sha256Of(bytes),
    };
    const { requests, servers } = read(file, bytes);
    return { ...file, durationMs: requests.at(-1)?.arrivalMs ?? 0, servers: servers.length };
  });
}

/** The requests that the file had when it was opened. A log may have grown since. @throws RangeError */
export function recordingOf(workload: Workload): Recording {
  if (last?.key === keyOf(workload)) return last.recording;
  return naming(workload.path, () => {
    const bytes = bytesOf(workload.path).subarray(0, workload.sizeBytes);
    if (sha256Of(bytes) !== workload.sha256)
      throw new Error('it has changed while it was replayed: start again');
    return read(workload, bytes);
  });
}

type WorkloadFile = Pick<Workload, 'sha256' | 'columns' | 'logFormat'>;

function keyOf({ sha256, columns, logFormat }: WorkloadFile): string {
  return JSON.stringify([sha256, columns, logFormat]);
}

function sha256Of(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex');
}

function bytesOf(path: string): Buffer {
  const status = statSync(path, { throwIfNoEntry: false });
  if (status === undefined) throw new Error('no such file');
  if (!status.isFile()) throw new Error('expected a regular file, since each thread reads it');
  if (status.size > mostBytes)
    throw new Error('expected at most 1 GiB: replay a part, such as the busiest hours');
  return readFileSync(path);
}

function read(file: WorkloadFile, bytes: Buffer): Recording {
  const text = asUtf8(bytes);
  const { columns, logFormat } = file;
  try {
    const format = logFormatOf(text, file);
    if (format && !format.columns && columns.length > 0)
      throw new Error('--column is for tables, and this is a log');
    last = {
      key: keyOf(file),
      recording: format ? readAccessLog(text, format) : readCsvTable(text, columns),
    };
    return last.recording;
  } catch (cause) {
    const advice = recipeAdvice(sampleOf(text), logFormat);
    if (advice === undefined || !(cause instanceof Error)) throw cause;
    const hasOptions = columns.length > 0 || logFormat !== undefined;
    throw new Error(hasOptions ? `${advice}. With the given options: ${cause.message}` : advice, { cause });
  }
}

/** @returns undefined for a table */
function logFormatOf(text: Buffer, { columns, logFormat }: WorkloadFile): LogFormat | undefined {
  if (logFormat) return recipeFormat(logFormat, sampleOf(text), columns) ?? nginxFormat(logFormat, columns);
  // A table may quote a log in one of its columns.
  const isTable = !isLog(text) && layoutOf(text, wishesOf(columns)) !== undefined;
  return isTable ? undefined : formatOf(text, columns);
}

function asUtf8(bytes: Buffer): Buffer {
  const start = bytes.toString('hex', 0, 4);
  if (start.startsWith('1f8b')) return asUtf8(gunzipSync(bytes, { maxOutputLength: mostBytes }));
  if (['504b0304', 'd0cf11e0'].includes(start))
    throw new Error('it is a spreadsheet or an archive: save it as CSV');
  return transcodeToUtf8(bytes, 'it');
}

function naming<T>(path: string, act: () => T): T {
  try {
    return act();
  } catch (cause) {
    throw new RangeError(`${path}: ${messageOf(cause)}`, { cause });
  }
}
