// Extracts and evaluates the JavaScript examples of the manual.
import { readFileSync } from 'node:fs';
import { compileFunction } from 'node:vm';

/** The examples below a heading, including those of its subsections. */
export function examples(page: string, heading: string): string[] {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  const start = [...text.matchAll(/^(#+) (.*)$/gm)].find((match) => match[2] === heading);
  if (start === undefined) throw new Error(`${page} has no heading '${heading}'`);
  const [section = ''] = text.slice(start.index).split(new RegExp(`\n#{1,${start[1]?.length}} `));
  return Array.from(section.matchAll(/```js\n([^]*?)```/g), ([, code = '']) => code);
}

/** Evaluates an expression, with the properties of `scope` as its variables. */
export function evaluate(code = '', scope: object = {}): unknown {
  return Reflect.apply(
    compileFunction(`return ${code}`, Object.keys(scope)),
    undefined,
    Object.values(scope),
  );
}
