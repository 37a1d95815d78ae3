// What `ps` and `lsof` report about a process group, for systems without /proc. macOS comes with both programs.
import { outputOf } from '@rserpool/runtime/child-process';
import type { Activity } from './process-table.ts';

const timeoutMs = 30_000;

/** Of each living process; undefined if `ps` fails. Not every system adds the CPU time of children that have ended. */
export async function activityOfGroup(group: number): Promise<readonly Activity[] | undefined> {
  const columns = ['pgid', 'state', 'time', 'pcpu', 'etime'].flatMap((name) => ['-o', `${name}=`]);
  const listing = await run('ps', ['axS', ...columns]);
  return listing === undefined ? undefined : parseActivity(listing, group);
}

/** The files that the group has open for writing, or 'unknown' if `lsof` fails. */
export async function filesWrittenByGroup(group: number): Promise<readonly string[] | 'unknown'> {
  const listing = await run('lsof', ['-n', '-P', '-w', '-g', String(group), '-F', 'fan']);
  if ((await activityOfGroup(group))?.length === 0) return []; // it has finished meanwhile
  return listing === undefined ? 'unknown' : parseWrittenFiles(listing);
}

/** @param listing has a line for each process, with its group, state, CPU time, CPU percentage and age */
export function parseActivity(listing: string, group: number): readonly Activity[] {
  return listing.split('\n').flatMap((line) => {
    const [listedGroup, state = '', time = '', percent = '', age = ''] = line.trim().split(/\s+/);
    if (Number(listedGroup) !== group || state.startsWith('Z')) return [];
    // macOS has U for the uninterruptible wait that other systems call D.
    return [{ isActive: /^[RDU]/.test(state), ticks: cpuTicksOf(time, Number(percent), age) }];
  });
}

/** Linux's `ps` prints whole seconds, which hide light work. Its percentage is of the process's age, so that supplies the fraction. */
function cpuTicksOf(time: string, percent: number, age: string): number {
  const ticks = ticksOf(time);
  return time.includes('.') ? ticks : Math.max(ticks, Math.round((percent / 100) * ticksOf(age)));
}

/** @param time `MINUTES:SS.cc` on macOS, and `[DAYS-]HH:MM:SS` in POSIX */
function ticksOf(time: string): number {
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = time.split(/[-:]/).map(Number).reverse();
  return Math.round(100 * (seconds + 60 * (minutes + 60 * (hours + 24 * days))));
}

/** @param listing has a line for each field: `a` and the access mode (`u` is read and write), then `n` and the name */
function parseWrittenFiles(listing: string): readonly string[] {
  return Array.from(listing.matchAll(/^a[wu]\nn(\/.*)$/gm), ([, name = '']) => unescaped(name));
}

const escapes: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', '\\': '\\' };

/** In the C locale, `lsof` prints each byte outside ASCII as `\xNN`. */
function unescaped(name: string): string {
  return name.replace(/(?:\\x[\da-f]{2})+|\\[bfnrt\\]/g, (escape) => {
    return escapes[escape.slice(1)] ?? Buffer.from(escape.replaceAll('\\x', ''), 'hex').toString();
  });
}

/** @returns undefined if the program is missing or fails */
function run(program: string, args: readonly string[]): Promise<string | undefined> {
  // macOS has lsof in /usr/sbin, which the PATH of cron lacks.
  const env = { PATH: `${process.env['PATH'] ?? '/bin:/usr/bin'}:/usr/sbin`, LC_ALL: 'C' };
  return outputOf(program, args, { env, timeoutMs }).catch(() => undefined);
}
