// What only the source text of a class shows.

function sourceOf(callable: unknown): string {
  return typeof callable === 'function' ? Function.prototype.toString.call(callable) : '';
}

export function isNative(Class: object): boolean {
  return sourceOf(Class).endsWith('[native code] }');
}

/** No reflection shows them, so the source is searched. Methods, accessors and static fields hold nothing of a session. */
export function privateFieldsOf(Class: unknown): string[] {
  const code = sourceOf(Class).replaceAll(/^\s*(?:\/\/.*|\/\*[^]*?\*\/)/gm, '');
  const namesOf = (before: string, after = ''): string[] =>
    Array.from(
      code.matchAll(new RegExp(String.raw`${before}#([\p{ID_Continue}$]+)${after}`, 'gu')),
      ([, name = '']) => name,
    );
  const declared = namesOf(String.raw`[\s;{}/]`);
  const harmless = [...namesOf(String.raw`(?<!\.)`, String.raw`\s*\(`), ...namesOf(String.raw`\bstatic\s*`)];
  return namesOf(String.raw`\.`).filter((name) => declared.includes(name) && !harmless.includes(name));
}
