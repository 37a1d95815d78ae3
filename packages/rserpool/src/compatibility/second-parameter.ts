// Programs have both `add(sku, count = 1)`, which must keep its default, and `pay(input, call = fake)`, which must get the Call. No
// reflection tells them apart, so the code must show what is meant. Where it does not, the call fails.
import type { Method } from '../calls/server/served-methods.ts';
import { sourceOf } from './source-text.ts';
import { isDot, isOpening, listAt, tokensOf } from './source-tokens.ts';

/** @returns what a method gets as its second argument @throws TypeError if that is unclear */
export type SecondArgument = <C extends { readonly method: string }>(call: C) => C | undefined;

export const theCall: SecondArgument = (call) => call;
const theDefault: SecondArgument = () => undefined;

/** Such a default only makes the Call optional. */
const empty = /^(?:undefined|void 0|\{ \})?$/;
/** The first token of a value that cannot stand in for a Call. */
const noCall = /^(?:[-\d.[!]|""|\/\/|true$|false$)/;

/** As 0.2.0 has it: only a literal default is kept. */
export function secondArgumentByText(method: Method): SecondArgument {
  const hasLiteral = /^[^(]*\((?:[^(){},]|\{[^()]*?\})*,\s*[\w$]+\s*=\s*(?:[-\d'"`[!]|true\b|false\b)/;
  return method.length > 1 || !hasLiteral.test(sourceOf(method).slice(0, 300)) ? theCall : theDefault;
}

export function secondArgumentOf(method: Method): SecondArgument {
  if (method.length > 1) return theCall;
  const tokens = tokensOf(method);
  const { parts, end } = listAt(tokens, parametersAt(tokens));
  const parameter = parts[1] ?? [];
  const pattern = isOpening(parameter[0]) ? listAt(parameter, 0) : undefined;
  const [sign, ...given] = parameter.slice((pattern?.end ?? 0) + 1);
  const value = sign === '=' ? valueOf(given) : [];
  if (empty.test(value.join(' '))) return theCall;
  if (noCall.test(value[0] ?? '')) return theDefault;
  // Only its name tells `call = null` from `coupon = null`, if the method does no more than test it.
  if (/^_?(?:call\d* |ctx null$)/.test(`${parameter[0]} ${value[0]}`)) return theCall;
  const { members, isOpen } =
    pattern === undefined
      ? usesOf(parameter[0] ?? '', tokens.slice(end + 1))
      : { members: namesIn(pattern.parts), isOpen: true };
  if (value[0] === 'null' && isOpen) return theCall; // optional too, unless it is only tested or read as something else
  if (members.length === 0 && !isOpen) return theDefault;
  return (call) => {
    if (members.length > 0 && members.every((name) => name in call)) return call;
    throw new TypeError(
      `${call.method}: the second parameter of a handler is its Call, but this one has a default value, so it may be meant as an input. Put all inputs into the first parameter, or remove the default`,
    );
  };
}

/** The index of the bracket before the parameters. */
export function parametersAt(tokens: readonly string[]): number {
  // For old targets, TypeScript and esbuild move the parameters of an async method to a generator.
  const moved = /^[^{]*\{ return [^;{]*\( this , arguments , (?:void 0 , )?function \* (?:\S+ )?(?=\()/.exec(
    tokens.join(' '),
  );
  return moved === null ? ownParametersAt(tokens) : moved[0].split(' ').length - 1;
}

/** The same for the outermost function. */
export function ownParametersAt(tokens: readonly string[]): number {
  const first = tokens.findIndex((token) => token === '=>' || isOpening(token));
  if (tokens[first] === '[') return listAt(tokens, first).end + 1; // a computed name
  return tokens[first] === '(' ? first : tokens.length;
}

/** Tools for coverage write `(counter++, value)`. */
function valueOf(tokens: string[]): string[] {
  const { parts, end } = listAt(tokens, 0);
  return tokens[0] === '(' && end === tokens.length - 1 ? valueOf(parts.at(-1) ?? []) : tokens;
}

/** Uses of a variable, written `@`, that fit any object. */
const openUses = [
  /(?<!\b(?:if|while|switch)) (?:[(,{:]|\.{3}) @ [),}]$/, // an argument, a property or a spread
  /^(?:const|let|var) \S+ = @ [;,]$/,
  / @ (?:\[|\?\.|\?\?|\|\|)$/,
  /^void 0 : @ \.$|(?:null|void 0) \? @ :$/, // what compilers make of `?.` and `??`
];

/** The members that a body reads from a variable, and whether it has a use that fits any object. */
function usesOf(name: string, body: readonly string[]): { members: string[]; isOpen: boolean } {
  const members: string[] = [];
  let isOpen = false;
  for (const [at, token] of body.entries()) {
    if (token !== name || isDot(body[at - 1])) continue;
    const use = [...body.slice(Math.max(0, at - 3), at), '@', body[at + 1]].join(' ');
    isOpen ||= openUses.some((open) => open.test(use));
    if (isDot(body[at + 1])) members.push(body[at + 2] ?? '');
    else if (use.includes('parent : @') || (name === 'parent' && use.endsWith('@ }'))) members.push('key');
    else if (use.includes('} = @')) {
      const start = body.findIndex((sign, index) => sign === '{' && listAt(body, index).end === at - 2);
      members.push(...namesIn(listAt(body, start).parts));
    }
  }
  return { members, isOpen };
}

function namesIn(pattern: readonly string[][]): string[] {
  return pattern.flatMap((part) => part.slice(0, 1));
}
