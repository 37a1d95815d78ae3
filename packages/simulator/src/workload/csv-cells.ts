// Numbers and times as people and their programs write them.

/** Milliseconds in each unit. */
export const unitsMs: ReadonlyMap<string, number> = new Map(
  Object.entries({
    'ns nanos nanosecond nanoseconds': 1e-6,
    'us µs μs usec micros microsecond microseconds': 1e-3,
    'ms msec millis millisecond milliseconds': 1,
    's sec secs second seconds': 1_000,
    'minute minutes': 60_000,
  }).flatMap(([names, ms]) => names.split(' ').map((name) => [name, ms] as const)),
);

export type DecimalMark = '.' | ',';

/** The decimal mark that a number proves. `1,234` proves none, since its mark may separate thousands. */
export function decimalMarkOf(cell: string): DecimalMark | undefined {
  const [, whole = '', mark, fraction = ''] = /^[-+]?([\d.,]*)([.,])(\d+)(?![-:/.,\d])/.exec(cell) ?? [];
  if (mark === undefined || dateTime.test(cell)) return undefined;
  const [same, other] = mark === '.' ? (['.', ','] as const) : ([',', '.'] as const);
  if (whole.includes(same)) return other;
  return fraction.length === 3 && /^[1-9]\d{0,2}$/.test(whole) ? undefined : same;
}

const numberWith = (mark: string, group: string): RegExp =>
  new RegExp(
    String.raw`^([-+]?(?:[1-9]\d{0,2}(?:[${group}'’\s]\d{3})+|\d*))(?:[${mark}](\d*))?(e[-+]?\d+)?\s*(\p{L}*)$`,
    'iu',
  );
const numbers = { '.': numberWith('.', ','), ',': numberWith(',', '.') };

/** A number, and the unit that stands behind it, if any. */
export function numberOf(cell: string, mark: DecimalMark): { value: number; unit: string } | undefined {
  const [, whole = '', fraction = '', exponent = '', unit = ''] = numbers[mark].exec(cell) ?? [];
  const value = Number(`${whole.replace(/[^-\d]/g, '')}.${fraction}${exponent}`);
  return Number.isFinite(value) ? { value, unit: unit.toLowerCase() } : undefined;
}

/** Year first, as in ISO 8601, or day first with dots. With slashes and the year last, day and month could be either way round. */
const dateTime =
  /^(?:(\d{4})[-/.](\d\d?)[-/.](\d\d?)|(\d\d?)\.(\d\d?)\.(\d{4}))(?:T|,? +)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?(Z|UTC|GMT|[-+]\d\d(?::?\d\d)?)?$/i;

const months = 'JanFebMarAprMayJunJulAugSepOctNovDec';

/** Milliseconds since 1970, also from a web server's `01/Mar/2026:14:05:09`. A time without a zone counts as UTC. */
export function dateOf(cell: string): { ms: number; hasZone: boolean } | undefined {
  const dotted = (_: string, day: string, month: string, year: string): string =>
    `${day}.${months.indexOf(month) / 3 + 1}.${year} `;
  const found = dateTime.exec(cell.replace(/^(\d\d)\/(\w{3})\/(\d{4}):/, dotted));
  if (found === null) return undefined;
  const [year = 0, month = 0, day = 0] = (
    found[1] === undefined ? found.slice(4, 7).reverse() : found.slice(1, 4)
  ).map(Number);
  const [hours, minutes, seconds = '0', fraction = '0', zone] = found.slice(7) as (string | undefined)[]; // optional groups
  const date = new Date(Date.UTC(year, month - 1, day, Number(hours), Number(minutes), Number(seconds)));
  const isReal =
    date.getUTCMonth() === month - 1 && date.getUTCDate() === day && date.getUTCMinutes() === Number(minutes);
  if (!isReal) return undefined;
  const [, sign = '+', zoneHours = 0, zoneMinutes = 0] = /([-+])(\d\d):?(\d\d)?/.exec(zone ?? '') ?? [];
  const offsetMs = Number(`${sign}60000`) * (60 * Number(zoneHours) + Number(zoneMinutes));
  return { ms: date.getTime() + 1_000 * Number(`0.${fraction}`) - offsetMs, hasZone: zone !== undefined };
}
