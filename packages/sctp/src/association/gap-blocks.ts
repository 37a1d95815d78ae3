// Gap Ack Blocks as a flat list: first and last offset of each.

/** In order and without overlaps, as nearly every peer sends them anyway. */
export function normalizedGaps(gaps: readonly number[]): readonly number[] {
  let isNormal = true;
  for (let at = 2; at < gaps.length; at += 2) isNormal &&= (gaps[at] ?? 0) > (gaps[at - 1] ?? 0);
  if (isNormal) return gaps;
  const blocks = gaps.flatMap((first, at) => (at % 2 === 0 ? [[first, gaps[at + 1] ?? first] as const] : []));
  const normal: number[] = [];
  for (const [first, last] of blocks.sort(([one], [other]) => one - other)) {
    const end = normal.at(-1) ?? 0;
    if (last > end) normal.push(Math.max(first, end + 1), last);
  }
  return normal;
}

/** Visits the positive offsets that only the first of two normalized lists has, in order. */
export function forEachOnlyIn(
  gaps: readonly number[],
  others: readonly number[],
  visit: (offset: number) => void,
): void {
  let other = 0;
  for (let at = 0; at < gaps.length; at += 2) {
    const last = gaps[at + 1] ?? 0;
    for (let offset = Math.max(1, gaps[at] ?? 0); offset <= last; offset += 1) {
      while (other < others.length && (others[other + 1] ?? 0) < offset) other += 2;
      if (other < others.length && (others[other] ?? 0) <= offset) offset = others[other + 1] ?? last;
      else visit(offset);
    }
  }
}
