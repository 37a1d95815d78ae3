// Reads the access log of a proxy: ours, or one of another format.
import { decodeText, splitLines } from '@rserpool/runtime/text';
import { quotedNames } from './csv-columns.ts';
import { fieldFormat, jsonFieldsOf, rejectJsonArray } from './field-log.ts';
import { partsOf } from './file-parts.ts';
import { haproxyFormat } from './haproxy-log.ts';
import { nginxAdvice } from './nginx-log.ts';
import { Recorder, logsPage, quoted } from './recording.ts';
import type { LogEntry, LogFormat, Recording } from './recording.ts';
import { redirectsIntoPool } from './redirects.ts';

const ownFormat: LogFormat = { title: (pool) => `the access log of pool ${pool}`, read: ownEntryOf };

/** Those that the proxy repeats (RFC 9110 section 9.2.2). */
const idempotent = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);

/** Whether the file has lines of JSON, as access logs and the commands' own logs do. */
export function isLog(bytes: Buffer): boolean {
  return /"totalMs": ?\d|^\{.*\}$/m.test(bytes.toString('latin1', 0, 1_000_000).replace(/^\xef\xbb\xbf/, ''));
}

/** @returns undefined if the file resembles no log @throws Error that says what a log lacks */
export function formatOf(bytes: Buffer, columns: readonly string[]): LogFormat | undefined {
  if (bytes.includes('"totalMs')) for (const text of linesOf(bytes)) if (ownEntryOf(text)) return ownFormat;
  const sample = sampleOf(bytes);
  const names = [...new Set(sample.flatMap((text) => Object.keys(jsonFieldsOf(text))))];
  const format = fieldFormat(names, columns);
  if (format !== undefined) return format;
  if (sample.some((text) => haproxyFormat.read(text, 0))) return haproxyFormat;
  rejectJsonArray(sample);
  if (names.length > 0) throw new Error(jsonAdvice(names, columns));
  if (sample.some((text) => /haproxy\[|Connect from |\.\d{3}\] \S+ \S+\/\S+ /.test(text)))
    throw new Error('expected the HTTP log of HAProxy: set "option httplog", without "clf" or a log-format');
  if (sample.some((text) => /\[\d\d\/\w{3}\/\d{4}:| HTTP\/[\d.]+" /.test(text)))
    throw new Error(`the format of this log is unknown: ${nginxAdvice}`);
  return undefined;
}

function jsonAdvice(names: readonly string[], columns: readonly string[]): string {
  const problem =
    columns.length > 0
      ? `the fields do not fit --column ${columns.join(', ')}`
      : 'the fields of this JSON are unknown';
  const advice = `${problem}: give --column end=NAME:UNIT (or arrival), duration=NAME:UNIT and server=NAME, from ${quotedNames(names)} (${logsPage})`;
  const mayBeOurs = columns.length === 0 && names.includes('level') && names.includes('msg');
  return mayBeOurs
    ? `${advice}. If it is the standard error of "rserpool proxy", record with --access-log instead`
    : advice;
}

/** The first lines, by which a format is recognised. */
export function sampleOf(bytes: Buffer): string[] {
  return [...linesOf(bytes.subarray(0, 1_000_000))];
}

/** @throws Error */
export function readAccessLog(bytes: Buffer, format: LogFormat): Recording {
  const recorder = new Recorder(format.columns?.size.role !== 'size');
  const skipped = {
    'other or damaged lines': 0,
    'requests that the proxy refused': 0,
    WebSockets: 0,
    'event streams': 0,
    'TCP connections': 0,
  };
  const stampsMs: number[] = [];
  let [atServersMs, inBodiesMs, lines, locals] = [0, 0, 0, 0];
  const redirects: (readonly LogEntry[])[] = [];
  let first: LogEntry | undefined;
  let [isSuppressed, hasStatus] = [false, false];
  const add = (line: LogEntry): void => {
    const { arrivalMs, mode, totalMs, server, method = '', status = 0, waitMs = 0, serverMs } = line;
    const { outcome = 'ok', idleKind = isWebSocket(method, status) ? 'WebSockets' : undefined } = line;
    hasStatus ||= status > 0;
    if (outcome === 'refused') skipped['requests that the proxy refused']++;
    else if (idleKind !== undefined) skipped[idleKind]++;
    else {
      // A server that fails fast must not look fast. A connection is used up when its client resets it.
      const isAnswered = outcome === 'ok' || (mode === 'tcp' && outcome === 'client-left');
      const wasServed =
        isAnswered && !(status >= 500) && (server !== undefined || format.columns !== undefined);
      const durationMs = Math.max(0, totalMs - waitMs);
      const isRepeatable = idempotent.has(method);
      recorder.add(
        { arrivalMs, waitMs, durationMs, server: recorder.serverCalled(server), wasServed, isRepeatable },
        line.service,
      );
      if (wasServed && server !== undefined) recorder.addLabels(line, recorder.serverCalled(server));
      if (line.stampMs !== undefined) stampsMs.push(line.stampMs);
      if (wasServed) atServersMs += durationMs;
      if (wasServed) inBodiesMs += durationMs - (serverMs ?? durationMs);
    }
  };
  for (const text of linesOf(bytes)) {
    const line = format.read(text, ++lines);
    if (typeof line !== 'object') {
      if (line === 'local') locals++;
      else if (text.trim() !== '') skipped['other or damaged lines']++;
      isSuppressed ||= /Suppressed \d+ messages from/.test(text);
      continue;
    }
    if (first?.pool === undefined) first = line;
    if (line.pool !== undefined) checkSameProxy(first, line, format);
    if (line.redirects) redirects.push(line.redirects);
    add(line);
  }
  const { requests, warnings } = recorder;
  const advice = format.advice === undefined ? '' : `. ${format.advice}`;
  if (first === undefined) rejectUnreadLog(bytes, advice);
  recorder.notes.push(`Read as ${format.title(quoted(first.pool ?? ''))}.`);
  for (const line of redirectsIntoPool(redirects, recorder, format)) add(line);
  if (!requests.some(({ wasServed }) => wasServed)) throw new Error(`no request in it was served${advice}`);
  if (locals > 0) recorder.notes.push(`Left out: requests that were for no server: ${locals}.`);
  recorder.spread(stampsMs, format.columns?.time.role === 'end');
  warnOfLackingFields(recorder, format, hasStatus);
  if (format !== ownFormat && skipped['other or damaged lines'] > 0.05 * requests.length)
    warnings.push('many lines do not fit the format: if they are requests, the replay has too little work');
  for (const [what, count] of Object.entries(skipped))
    if (count > 0) recorder.notes.push(`Left out: ${what}: ${count}.`);
  const hasSlowBodies = warnOfIdleTime(recorder, first.mode, inBodiesMs / atServersMs);
  // By default, journald keeps 10,000 lines of a service in 30 s, so it drops the peaks.
  if (isSuppressed)
    recorder.warnings.push(
      'journald has suppressed messages, so the busiest times lack requests: give --access-log a file',
    );
  return warnOfTwins({ ...recorder.finish(first.pool), hasSlowBodies }, format === ownFormat ? 0.001 : 0.1);
}

/** A wrong encoding is named before the format, since no format would fit it. */
function rejectUnreadLog(bytes: Buffer, advice: string): never {
  const [firstLine = ''] = sampleOf(bytes);
  decodeText(Buffer.from(firstLine), 'it');
  throw new Error(`no line both fits the format and has reached a server${advice}`);
}

/** HTTP/1.1 answers with 101. HTTP/2 and HTTP/3 use a successful CONNECT (RFC 8441 section 5), as other tunnels do. */
function isWebSocket(method: string, status: number): boolean {
  return status === 101 || (method === 'CONNECT' && status >= 200 && status < 300);
}

/** @returns whether slow response bodies took much of the time */
function warnOfIdleTime(recorder: Recorder, mode: string | undefined, shareInBodies: number): boolean {
  const hasSlowBodies = mode !== 'tcp' && shareInBodies > 0.2;
  if (mode === 'tcp')
    recorder.warnings.push(
      'each TCP connection counts as one request, and its idle time as work: that is right only for clients that connect for each request',
    );
  else if (hasSlowBodies)
    recorder.warnings.push(
      `${Math.round(100 * shareInBodies)} % of the recorded time came after servers had begun to answer: slow clients and quiet streams count as work`,
    );
  return hasSlowBodies;
}

function warnOfLackingFields({ requests, warnings }: Recorder, format: LogFormat, hasStatus: boolean): void {
  if (format.columns?.size.role === 'duration' && requests.every(({ server }) => server < 0))
    warnings.push(
      `waiting at busy servers counts twice: give --column server=NAME, or log the server, in nginx with $upstream_addr (${logsPage})`,
    );
  if (format.columns && !hasStatus)
    warnings.push('failures count as served: give --column status=NAME, or log $status');
  if (2 * requests.filter(({ durationMs, wasServed }) => wasServed && !durationMs).length > requests.length)
    warnings.push('most durations are 0, so the log is too coarse for these requests');
}

function warnOfTwins(recording: Recording, shareByChance: number): Recording {
  const twins = twinsIn(recording);
  if (twins <= shareByChance * recording.requests.length) return recording;
  const overlap = `${twins} requests are there twice, with the same times: if logs were joined that overlap, remove repeated lines with sort -u`;
  return { ...recording, warnings: [overlap, ...recording.warnings] };
}

/** Counts the served requests that equal an earlier one. Chance makes few, and hardly any with our proxy's microseconds. */
function twinsIn({ requests }: Recording): number {
  const simultaneous = new Set<string>();
  let twins = 0;
  for (const [index, { arrivalMs, waitMs, durationMs, server, wasServed }] of requests.entries()) {
    if (arrivalMs !== requests[index - 1]?.arrivalMs) simultaneous.clear();
    const key = `${server} ${waitMs} ${durationMs}`;
    if (wasServed && simultaneous.has(key)) twins++;
    simultaneous.add(key);
  }
  return twins;
}

/**
 * Clients put any bytes into a URL or header, and a log that was rotated in place can have a long run of NULs. Neither may cost more than
 * its line, so bad bytes are replaced, and an overlong line is cut.
 */
function* linesOf(bytes: Buffer): Generator<string> {
  for (const part of partsOf(bytes)) {
    const lines = splitLines(part.toString('utf8', 0, 1_000_000));
    if (lines.at(-1) === '') lines.pop();
    for (const line of lines) yield unwrapped(line);
  }
}

/** Journals and container tools put a prefix before the line, or wrap it into JSON of their own. */
function unwrapped(text: string): string {
  const { log, MESSAGE } = /"(log|MESSAGE)" ?:/.test(text) ? jsonFieldsOf(text) : {};
  const inner = log ?? MESSAGE ?? '';
  return /[\s{]/.test(inner) ? unwrapped(inner) : text;
}

function ownEntryOf(text: string): LogEntry | undefined {
  if (!text.includes('"totalMs')) return undefined;
  try {
    const line = JSON.parse(text.slice(text.indexOf('{'))) as LogEntry & { time: string }; // checked below
    const { time, pool, mode, outcome, server = '', totalMs, waitMs = 0, serverMs = 0 } = line;
    const isWhole =
      [time, pool, mode, outcome, server].every((value) => typeof value === 'string') &&
      [totalMs, waitMs, serverMs].every((ms) => Number.isFinite(ms) && ms >= 0) &&
      !Number.isNaN(Date.parse(time));
    return isWhole ? Object.assign(line, { arrivalMs: Date.parse(time), service: undefined }) : undefined;
  } catch {
    return undefined;
  }
}

function checkSameProxy(first: LogEntry, line: LogEntry, format: LogFormat): void {
  const byAddress = format.columns
    ? " for its servers' addresses. Do not grep for its name, which nginx omits or replaces after an internal redirect"
    : '';
  for (const field of ['pool', 'mode'] as const)
    if (line[field] !== first[field])
      throw new Error(
        `expected one ${field}, got ${quoted(first[field] ?? '')} and ${quoted(line[field] ?? '')}: select its lines with grep${line.mode ? ` '"${field}":"…"'` : byAddress}`,
      );
  if (line.mode === 'udp')
    throw new Error('UDP flows end by a timeout, so the log does not tell how much work they were');
}
