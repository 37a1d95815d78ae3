// Reads what `rserpool proxy --access-log` writes.
import { Recorder, quoted } from './recording.ts';
import type { Recording } from './recording.ts';

interface LogLine {
  readonly time: string;
  readonly pool: string;
  readonly mode: string;
  readonly outcome: string;
  readonly totalMs: number;
  readonly server?: string;
  readonly method?: string;
  readonly status?: number;
  readonly waitMs?: number;
  readonly serverMs?: number;
}

/** Those that the proxy repeats (RFC 9110 section 9.2.2). */
const idempotent = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE', 'PUT', 'DELETE']);

/** Whether the file has lines of JSON, as access logs and the commands' own logs do. */
export function isLog(bytes: Buffer): boolean {
  return /"totalMs": ?\d|^\{.*\}\r?$/m.test(
    bytes.toString('latin1', 0, 1_000_000).replace(/^\xef\xbb\xbf/, ''),
  );
}

/** @throws Error */
export function readAccessLog(bytes: Buffer): Recording {
  const recorder = new Recorder();
  const skipped = { 'other or damaged lines': 0, 'requests that the proxy refused': 0, WebSockets: 0 };
  let [atServersMs, inBodiesMs] = [0, 0];
  let first: LogLine | undefined;
  let isSuppressed = false;
  for (const text of linesOf(bytes)) {
    const line = logLineOf(text);
    if (line === undefined) {
      if (text.trim() !== '') skipped['other or damaged lines']++;
      isSuppressed ||= /Suppressed \d+ messages from/.test(text);
      continue;
    }
    first ??= line;
    checkSameProxy(first, line);
    const { time, mode, outcome, totalMs, server, method = '', status = 0, waitMs = 0, serverMs } = line;
    if (outcome === 'refused') skipped['requests that the proxy refused']++;
    else if (status === 101) skipped.WebSockets++;
    else {
      // A server that fails fast must not look fast. A connection is used up when its client resets it.
      const isAnswered = outcome === 'ok' || (mode === 'tcp' && outcome === 'client-left');
      const wasServed = isAnswered && status < 500 && server !== undefined;
      const durationMs = Math.max(0, totalMs - waitMs);
      recorder.add({
        arrivalMs: Date.parse(time),
        waitMs,
        durationMs,
        server: recorder.serverCalled(server),
        wasServed,
        isRepeatable: idempotent.has(method),
      });
      if (wasServed) atServersMs += durationMs;
      if (wasServed) inBodiesMs += durationMs - (serverMs ?? durationMs);
    }
  }
  if (first === undefined)
    throw new Error(
      'expected lines of "rserpool proxy --access-log". The log on standard error has no line for each request, and release 0.2 has no access log',
    );
  recorder.notes.push(`Read as the access log of pool ${quoted(first.pool)}.`);
  for (const [what, count] of Object.entries(skipped))
    if (count > 0) recorder.notes.push(`Left out: ${what}: ${count}.`);
  if (first.mode === 'tcp')
    recorder.warnings.push(
      'each TCP connection counts as one request, and its idle time as work: that is right only for clients that connect for each request',
    );
  else if (inBodiesMs > 0.2 * atServersMs)
    recorder.warnings.push(
      `${Math.round((100 * inBodiesMs) / atServersMs)} % of the recorded time came after servers had begun to answer: slow clients and quiet streams count as work`,
    );
  // By default, journald keeps 10,000 lines of a service in 30 s, so it drops the peaks.
  if (isSuppressed)
    recorder.warnings.push(
      'journald has suppressed messages, so the busiest times lack requests: give --access-log a file',
    );
  const recording = recorder.finish();
  const twins = twinsIn(recording);
  if (twins <= 0.001 * recording.requests.length) return recording;
  const overlap = `${twins} requests are there twice, with the same times: if logs were joined that overlap, remove repeated lines with sort -u`;
  return { ...recording, warnings: [overlap, ...recording.warnings] };
}

/** Counts the served requests that equal an earlier one. Durations have microseconds, so chance makes few. */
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

/** One at a time, since a day's log can be longer than a string. */
function* linesOf(bytes: Buffer): Generator<string> {
  for (let start = 0; start < bytes.length;) {
    const found = bytes.indexOf(0x0a, start);
    const end = found < 0 ? bytes.length : found;
    yield bytes.toString('utf8', start, Math.min(end, start + 1_000_000));
    start = end + 1;
  }
}

/** Journals and container tools put a prefix before the line, or wrap it into JSON of their own. */
function logLineOf(text: string): LogLine | undefined {
  if (!text.includes('"totalMs')) return undefined;
  try {
    const line = JSON.parse(text.slice(text.indexOf('{'))) as LogLine & { log?: unknown; MESSAGE?: unknown }; // checked below
    const wrapped = line.log ?? line.MESSAGE;
    if (typeof wrapped === 'string') return logLineOf(wrapped);
    const { time, pool, mode, outcome, server = '', totalMs, waitMs = 0, serverMs = 0 } = line;
    const isWhole =
      [time, pool, mode, outcome, server].every((value) => typeof value === 'string') &&
      [totalMs, waitMs, serverMs].every((ms) => Number.isFinite(ms) && ms >= 0) &&
      !Number.isNaN(Date.parse(time));
    return isWhole ? line : undefined;
  } catch {
    return undefined;
  }
}

function checkSameProxy(first: LogLine, line: LogLine): void {
  for (const field of ['pool', 'mode'] as const)
    if (line[field] !== first[field])
      throw new Error(
        `expected one ${field}, got ${quoted(first[field])} and ${quoted(line[field])}: select its lines with grep '"${field}":"…"'`,
      );
  if (line.mode === 'udp')
    throw new Error('UDP flows end by a timeout, so the log does not tell how much work they were');
}
