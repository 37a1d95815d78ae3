// Times and sizes as people write them. Browsers get this file too, so it imports nothing from Node.

const unitsMs = { ms: 1, s: 1_000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 } as const;

export type TimeUnit = keyof typeof unitsMs;

export const timeUnits = Object.keys(unitsMs) as readonly TimeUnit[];

const amount = String.raw`\d+(?:\.\d+)?|\.\d+`;
const bareNumber = new RegExp(`^(?:${amount})$`);
const timePart = new RegExp(String.raw`(${amount})\s*([a-z]+)\s*`, 'gy');
const size = new RegExp(String.raw`^(${amount})\s*(?:([kmgt])(i|ib|b)?|b)?$`, 'i');

/** Whether a text is an amount without a unit, such as `30` or `0.5`. */
export function isBareNumber(text: string): boolean {
  return bareNumber.test(text.trim());
}

/**
 * Parses `500ms`, `1.5 s`, `5m`, `5 min`, or a sum with its largest unit first, such as `1d3h`.
 * @param bareUnit the unit of a bare number. Without it, a bare number is not a time
 * @returns undefined if the text is not a time
 */
export function parseTimeMs(text: string, bareUnit?: TimeUnit): number | undefined {
  if (isBareNumber(text)) return bareUnit === undefined ? undefined : Number(text) * unitsMs[bareUnit];
  const trimmed = text.trim();
  const parts = [...trimmed.matchAll(timePart)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== trimmed) return undefined;
  let totalMs = 0;
  let previousUnitMs = Infinity;
  for (const [, number, name] of parts) {
    const unit = timeUnits.find((known) => known === name);
    if (unit === undefined || unitsMs[unit] >= previousUnitMs) return undefined;
    previousUnitMs = unitsMs[unit];
    totalMs += Number(number) * unitsMs[unit];
  }
  return totalMs;
}

/**
 * Parses `512`, `2G`, `2 GB` or `2GiB`, and rounds down to whole bytes. `kB`, `MB`, `GB` and `TB` are powers of 1,000. `KiB`, `Ki` and
 * `K`, and their larger units, are powers of 1,024.
 * @param lowerCaseBase the base of a single small letter, as in `10k`. GNU parallel's `--block` counts those in thousands
 * @returns undefined if the text is not a size
 */
export function parseSizeBytes(text: string, lowerCaseBase: 1_000 | 1_024 = 1_024): number | undefined {
  const [, number, prefix, suffix] = size.exec(text.trim()) ?? [];
  if (number === undefined) return undefined;
  if (prefix === undefined) return Math.floor(Number(number));
  const letterBase = prefix === prefix.toLowerCase() ? lowerCaseBase : 1_024;
  const suffixBase = suffix?.toLowerCase() === 'b' ? 1_000 : 1_024;
  const base = suffix === undefined ? letterBase : suffixBase;
  return Math.floor(Number(number) * base ** ('kmgt'.indexOf(prefix.toLowerCase()) + 1));
}
