/**
 * The known name that `name` was meant to be: apart from case, separators and the unit, it differs by one slip of the
 * fingers, or by two if it is long.
 */
export function meantName(name: string, known: readonly string[]): string | undefined {
  if (name === 'retry' && known.includes('retries')) return 'retries'; // other libraries' name for it
  const typed = stem(name);
  const allowed = typed.length > 11 ? [0, 1, 2] : [0, 1];
  return allowed.flatMap((slips) => known.filter((each) => isWithin(slips, typed, stem(each))))[0];
}

function stem(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[-_]/g, '')
    .replace(/(.{3})(?:ms|millis|seconds|secs?|bytes)$/, '$1');
}

/** A slip adds, drops or replaces a letter, or swaps two. */
function isWithin(slips: number, one: string, other: string): boolean {
  if (one === other) return true;
  if (slips === 0) return false;
  let at = 0;
  while (one[at] === other[at]) at++;
  const after = (inOne: number, inOther: number): boolean =>
    isWithin(slips - 1, one.slice(at + inOne), other.slice(at + inOther));
  const isSwapped = one[at] === other[at + 1] && one[at + 1] === other[at];
  return after(1, 0) || after(0, 1) || after(1, 1) || (isSwapped && after(2, 2));
}
