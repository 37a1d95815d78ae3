// A program that has replaced `JSON.parse` or `Date` gets a packed result through those, from the text that ValueWriter would have written.
// That program may have replaced `JSON.stringify` or `toJSON` too, which never saw its results, so this file uses neither.
import { maxValueBytes, notesMark, requiredMark } from '../values.ts';

/** Stands for a date in an unpacked value. */
export class PackedDate {
  readonly timeMs: number;

  constructor(timeMs: number) {
    this.timeMs = timeMs;
  }
}

/** @param value as unpacked @throws RangeError if the paths of its notes exceed what fits into a message */
export function jsonFormOf(value: unknown): string {
  let notes = '';
  let mark = notesMark;

  function note(type: string, path: string, json: string, more = ''): string {
    notes += `${notes === '' ? '' : ','}["${type}",[${path}]${more}]`;
    if (notes.length > maxValueBytes)
      throw new RangeError(`malformed packed result: its JSON would exceed ${maxValueBytes} bytes`);
    if (type === 'date' || type === 'number') mark = requiredMark;
    return json;
  }

  function write(member: unknown, path: string): string {
    if (typeof member === 'string') return quoted(member);
    if (typeof member === 'boolean' || member === null) return String(member);
    if (typeof member === 'number') {
      if (Object.is(member, -0)) return note('-0', path, '0');
      return Number.isFinite(member) ? String(member) : note('number', path, `"${member}"`);
    }
    if (typeof member !== 'object') return note('undefined', path, 'null');
    if (member instanceof PackedDate) return note('date', path, `"${isoText(member.timeMs)}"`);
    if (Array.isArray(member))
      return `[${member.map((item, index) => write(item, `${path},${index}`)).join()}]`;
    const json = writeRecord(member, path);
    return Object.getPrototypeOf(member) === null ? note('bare', path, json) : json;
  }

  function writeRecord(record: object, path: string): string {
    const entries: [string, unknown][] = Object.entries(record);
    const members = entries
      .filter(([, member]) => member !== undefined)
      .map(([key, member]) => `${quoted(key)}:${write(member, `${path},${quoted(key)}`)}`);
    const json = `{${members.join()}}`;
    if (members.length === entries.length) return json;
    return note('keys', path, json, `,[${entries.map(([key]) => quoted(key)).join()}]`);
  }

  const json = write(value, '""');
  return notes === '' ? json : `${json}${mark}[${notes}]`;
}

const shortEscapes = new Map(Array.from('"\\\b\f\n\r\t', (unit, index) => [unit, '"\\bfnrt'.charAt(index)]));
const escaped = /["\\\0-\x1f\p{Surrogate}]/gu;

function quoted(text: string): string {
  const escape = (unit: string): string =>
    `\\${shortEscapes.get(unit) ?? `u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`}`;
  return `"${text.replace(escaped, escape)}"`;
}

const dayMs = 86_400_000;
const daysBefore1970 = 719_528;

/** For the years 0 to 9999. */
function isoText(timeMs: number): string {
  const days = Math.floor(timeMs / dayMs) + daysBefore1970;
  let year = Math.floor(days / 366);
  while (daysBefore(year + 1) <= days) year++;
  let day = days - daysBefore(year);
  let month = 1;
  const februaryDays = daysBefore(year + 1) - daysBefore(year) - 337;
  for (const length of [31, februaryDays, 31, 30, 31, 30, 31, 31, 30, 31, 30]) {
    if (day < length) break;
    day -= length;
    month++;
  }
  const ofDayMs = timeMs - (days - daysBefore1970) * dayMs;
  const time = [ofDayMs / 3_600_000, (ofDayMs / 60_000) % 60, (ofDayMs / 1_000) % 60].map((part) =>
    digits(part, 2),
  );
  return `${digits(year, 4)}-${digits(month, 2)}-${digits(day + 1, 2)}T${time.join(':')}.${digits(ofDayMs % 1_000, 3)}Z`;
}

/** Since the start of the year 0, which is a leap year. */
function daysBefore(year: number): number {
  return 365 * year + Math.ceil(year / 4) - Math.ceil(year / 100) + Math.ceil(year / 400);
}

function digits(number: number, count: number): string {
  return String(Math.floor(number)).padStart(count, '0');
}
