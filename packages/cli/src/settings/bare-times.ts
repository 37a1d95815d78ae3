// A time without a unit is milliseconds for some settings and seconds for others, and scripts rely on both.

/** What a number without a unit means to a setting. */
export interface BareTime {
  readonly unit: 'ms' | 's';
  /** The size of a usual value, if the setting has no default that shows it. */
  readonly usualMs?: number | undefined;
}

export const unitNames = { ms: 'milliseconds', s: 'seconds' } as const;

/** The units are a factor of 1,000 apart. Beyond this factor, the other one gives a time that is nearer to the usual one. */
const midway = Math.sqrt(1_000);

/** @returns a warning if a number has no unit, and was probably meant in the other one */
export function doubtAbout(text: string, { unit, usualMs = 30_000 }: BareTime): string | undefined {
  const amount = /^\s*(\d+(\.\d+)?|\.\d+)\s*$/.test(text) ? Number(text) : 0;
  const isMistaken = unit === 'ms' ? looksLikeSeconds(amount, usualMs) : looksLikeMs(amount, usualMs / 1_000);
  if (!isMistaken) return undefined;
  const other = unit === 'ms' ? 's' : 'ms';
  return `${amount} means ${amount} ${unitNames[unit]}; write ${amount}${other} for ${unitNames[other]}, or ${amount}${unit} if that is what you want`;
}

function looksLikeSeconds(ms: number, usualMs: number): boolean {
  return ms > 0 && ms < Math.min(1_000, usualMs / midway);
}

/** 600 and 3600 are how people write minutes and hours in seconds, but 30000 is not. */
function looksLikeMs(seconds: number, usualSeconds: number): boolean {
  const isMinutes = seconds % 60 === 0 && seconds % 500 !== 0;
  return !isMinutes && seconds >= Math.min(1_000, Math.max(100, usualSeconds * midway));
}
