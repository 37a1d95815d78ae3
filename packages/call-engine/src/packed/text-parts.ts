// A substring refers to its whole text, so a program that kept one name of a large result would keep all of its strings in memory.

/** V8 copies shorter substrings by itself. */
const minSharedLength = 13;

/** Reading from a concatenation makes V8 copy its parts. The read has to be used, or the compiler may drop it. */
function copyInV8(text: string, start: number, end: number): string {
  if (end - start < minSharedLength) return text.substring(start, end);
  const copy = text.charAt(start) + text.substring(start + 1, end);
  return Number.isNaN(copy.charCodeAt(0)) ? '' : copy;
}

/** JavaScriptCore shares short substrings too, and its compiler reads from a concatenation without a copy. */
function copyInBun(text: string, start: number, end: number): string {
  return start === end ? '' : [text.charAt(start), text.substring(start + 1, end)].join('');
}

/** Like `text.substring(start, end)`, but with memory of its own. */
export const copyOfPart = 'Bun' in globalThis ? copyInBun : copyInV8;
