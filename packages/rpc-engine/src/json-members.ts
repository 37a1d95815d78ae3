const [quote, comma, backslash] = [0x22, 0x2c, 0x5c];
/** With this bit set, a square bracket is the curly one. */
const curly = { bit: 0x20, open: 0x7b, close: 0x7d };

/**
 * Gives the name and the JSON of each member of an object, in a fraction of the time that parsing and writing them would take.
 * @param json as `JSON.stringify` writes an object, or empty
 * @param span where one value is known to start and to end
 * @throws SyntaxError if it is cut off
 */
export function forEachMember(
  json: string,
  take: (name: string, json: string) => unknown,
  [from, to = 0]: readonly number[] = [],
): void {
  for (let start = 1; start < json.length - 1;) {
    const colon = endOfString(json, start) + 1;
    const end = from === colon + 1 && to > from ? to : endOfValue(json, colon + 1);
    const name = json.slice(start + 1, colon - 1);
    take(name.includes('\\') ? String(JSON.parse(`"${name}"`)) : name, json.slice(colon + 1, end));
    start = end + 1;
  }
}

/** @returns the position of its closing quote */
function endOfString(json: string, start: number): number {
  for (let at = start + 1; at < json.length; at++) {
    const code = json.charCodeAt(at);
    if (code === quote) return at;
    if (code === backslash) at++;
  }
  throw new SyntaxError('a string has no end');
}

/** @returns the position of the comma or the bracket behind it */
function endOfValue(json: string, start: number): number {
  for (let at = start, depth = 0; at < json.length; at++) {
    const code = json.charCodeAt(at);
    if (code === quote) at = endOfString(json, at);
    else if ((code | curly.bit) === curly.open) depth++;
    else if ((code | curly.bit) === curly.close ? depth-- === 0 : code === comma && depth === 0) return at;
  }
  throw new SyntaxError('an object has no end');
}
