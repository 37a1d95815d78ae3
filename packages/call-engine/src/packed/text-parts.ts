// A substring refers to its whole text, so a program that kept one name of a large result would keep all of its strings in memory.

/** Shorter substrings are copies: below 13 units in V8, and only single units in Bun's JavaScriptCore. */
const minSharedLength = 'Bun' in globalThis ? 2 : 13;

/** Like `text.substring(start, end)`, but with memory of its own. */
export function copyOfPart(text: string, start: number, end: number): string {
  if (end - start < minSharedLength) return text.substring(start, end);
  const copy = text.charAt(start) + text.substring(start + 1, end);
  // Reading from a concatenation copies its parts. The comparison always holds, but without it a compiler would drop the read.
  return copy.charCodeAt(1) === text.charCodeAt(start + 1) ? copy : '';
}
