// Reads what HAProxy writes with `option httplog` or `option httpslog`.
import { dateOf } from './csv-cells.ts';
import type { LogFormat } from './recording.ts';

/** Date, frontend, backend/server, the timers TR/Tw/Tc/Tr/Ta, status, bytes, two cookies, and who ended the request. */
const line =
  /\[(\d\d\/\w{3}\/[\d:.]+)\] \S+ ([^\s/]+)\/(\S+) ((?:-?\d+\/){4}\+?\d+) (-?\d+) \S+ \S+ \S+ (\S)\S{3} \d+\/[^"]*(?:"(\w+)(?: (\S+))?)?/;

export const haproxyFormat: LogFormat = {
  title: (backend) => `HAProxy's log of the backend ${backend}, whose times hide a change to summer time`,
  read(text) {
    const [, date = '', pool = '', name = '', timers = '', code, cause, method = '', path] =
      line.exec(text) ?? [];
    const startMs = dateOf(date)?.ms;
    if (startMs === undefined) return undefined;
    if (timers.includes('+')) throw new Error('requests were logged too early: remove "option logasap"');
    const timersMs = timers.split('/').map((ms) => Math.max(0, Number(ms))); // -1: a step that never ended
    const [headersMs = 0, queueMs = 0, connectMs = 0, serverMs = 0, activeMs = 0] = timersMs;
    const server = name.startsWith('<') ? undefined : name; // <NOSRV>, <STATS>, <CACHE>
    const status = Number(code);
    if (server === undefined && (status !== 503 || cause === 'L' || cause === 'P')) return 'local';
    const [arrivalMs, waitMs, totalMs] = [startMs + headersMs, queueMs + connectMs, activeMs - headersMs];
    const outcome = cause === '-' ? 'ok' : 'failed';
    return { pool, server, method, path, status, outcome, arrivalMs, waitMs, serverMs, totalMs };
  },
};
