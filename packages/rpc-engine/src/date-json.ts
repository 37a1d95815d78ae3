// V8 formats a date with printf, which takes longer than all other work on a database row. So we write the digits ourselves.

const codes = Array.from('0000-00-00T00:00:00.000Z', (letter) => letter.charCodeAt(0));
const zeroCode = 0x30;
/** Later years, and negative ones, have a sign and six digits. */
const maxPlainYear = 9_999;

/** @returns undefined if the application has already replaced the method */
function builtInMethod(name: 'toJSON' | 'toISOString'): unknown {
  const method: unknown = Reflect.get(globalThis.Date.prototype, name);
  const isBuiltIn = String(method) === `function ${name}() { [native code] }`;
  return isBuiltIn ? method : undefined;
}

const builtInToJson = builtInMethod('toJSON');
const builtInToIsoString = builtInMethod('toISOString');

/** The result of `date.toJSON()`, also if the application has replaced that method or `toISOString`. */
export function dateJson(date: Date): unknown {
  const isUnchanged = date.toJSON === builtInToJson && date.toISOString === builtInToIsoString;
  const year = isUnchanged ? date.getUTCFullYear() : NaN;
  return year >= 0 && year <= maxPlainYear ? isoText(date, year) : date.toJSON();
}

function isoText(date: Date, year: number): string {
  writeDigits(0, 4, year);
  writeDigits(5, 7, date.getUTCMonth() + 1);
  writeDigits(8, 10, date.getUTCDate());
  writeDigits(11, 13, date.getUTCHours());
  writeDigits(14, 16, date.getUTCMinutes());
  writeDigits(17, 19, date.getUTCSeconds());
  writeDigits(20, 23, date.getUTCMilliseconds());
  return String.fromCharCode(...codes);
}

function writeDigits(start: number, end: number, number: number): void {
  let rest = number;
  for (let at = end - 1; at >= start; at--) {
    codes[at] = zeroCode + (rest % 10);
    rest = Math.trunc(rest / 10);
  }
}
