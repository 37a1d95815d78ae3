// The older segments of a long journal lie in entries of their own, which are written once (docs/reference/formats/named-sessions.md).
import type { StorePort } from './holder-parts.ts';
import { encodeSideEntry, isSegments, parseEntry } from './session-entry.ts';
import type { JournalParts } from './session-entry.ts';
import { forEachItem, unlessFailed } from './store-operations.ts';
import type { OnResult } from './store-operations.ts';

export function nameOfPart(writer: string, index: number): string {
  return `#journal/${writer}/${index}`;
}

export function namesOfParts(parts: JournalParts = []): string[] {
  return parts.flatMap(([writer, count]) =>
    Array.from({ length: count }, (_, index) => nameOfPart(writer, index)),
  );
}

/** @param writer is drawn for each run, so two holders never write the same part @returns the list with one more part, and its name */
export function withPart(parts: JournalParts = [], writer: string): { parts: JournalParts; name: string } {
  const [, count = 0] = parts.find(([name]) => name === writer) ?? [];
  const others = parts.filter(([name]) => name !== writer);
  return { parts: [...others, [writer, count + 1]], name: nameOfPart(writer, count) };
}

/** A part that is there already comes from an earlier attempt of this write. */
export function writePart(
  store: StorePort,
  { name, tag }: { readonly name: string; readonly tag: string },
  journal: readonly string[],
  onEnd: OnResult<unknown>,
): void {
  store.set(name, { tag, value: encodeSideEntry({ journal }) }, '', onEnd);
}

/** @param onEnd gets their segments, or undefined if a part is gone or damaged */
export function readParts(
  store: StorePort,
  parts: JournalParts | undefined,
  onEnd: OnResult<string[] | undefined>,
): void {
  forEachItem(
    namesOfParts(parts),
    (name, onResult: Parameters<StorePort['get']>[1]) => store.get(name, onResult),
    unlessFailed(onEnd, (stored) => {
      const journals = stored.map((part) => part && parseEntry(part.value)?.['journal']);
      onEnd({ value: journals.every(isSegments) ? journals.flat() : undefined });
    }),
  );
}
