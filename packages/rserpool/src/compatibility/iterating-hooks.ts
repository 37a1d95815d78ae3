// In 0.2, a server hook whose own code iterates gets the stream from `next`, and returns the one to send.
import { warnOnce } from '@rserpool/pool/internal';
import type { ServerHook } from '../calls/hooks.ts';
import { sourceOf } from './source-text.ts';
import { tokensOf } from './source-tokens.ts';

/** No `yield` is among them: compilers write that for `await`, and a filter needs an async generator for its own. */
const iterations = [
  /\bfor await \(/,
  /(?<![\w$#])Symbol \. asyncIterator(?![\w$])/,
  /(?:^|(?<!\.) )async (?:function \* (?:\S+ )?|\* \S+ )\(.* yield /,
  // What TypeScript, esbuild, Babel and SWC call in place of these for targets before ES2018.
  / (?:__asyncValues|__asyncGenerator|__forAwait|_asyncIterator|_async_iterator) (?:\) )?\(/,
];

/** A test by a name that 0.2.0 knew, such as `isStream(result)`, with the first token of what is tested. */
const streamTests = [
  /(?<![\w$])(?:is(?:\w*(?:Stream|Iterable|Generator)|(?:\w*_)?(?:stream|iterable|generator))|\w*[aA]syncItera)\w* (?:\) )?\( ([\w$]+)/g,
  /[aA]syncItera\w* in (?:Object \( )?([\w$]+)/g,
  /([\w$]+) (?:\?\. )?\[ \w*[aA]syncItera\w* \]/g,
];

/** Whether a hook tests for a stream in order to replace or refuse it. One that only lets it pass may rely on waiting for its end. */
function filtersByHelper(code: string): boolean {
  const call = /\( ([\w$]+) ,/.exec(code)?.[1];
  const tests = streamTests.flatMap((test) => [...code.matchAll(test)]);
  return tests.some(({ 0: test, 1: name = '', index }) => {
    if (name === call) return false;
    const value = name.replaceAll('$', '\\$');
    const has = (pattern: string, text = code): boolean => new RegExp(pattern).test(text);
    const behind = code.slice(index + test.length);
    const before = code.slice(0, index);
    if (!has('! (?:\\S+ \\. )*$', before)) {
      const isAlone = !before.endsWith('& & ');
      if (isAlone && has(`^ \\) (?:\\? ${value} :|\\) (?:\\{ )?return ${value} [;}])`, behind)) return false;
      if (has('^[^;]* throw ', behind)) return true;
    }
    const returnsOther = has(` return (?!(?:${value}|(?:await )?\\S+ \\( \\)) [;}])`);
    return returnsOther || !has(` return ${value} `) || has(` ${value} = `, behind);
  });
}

/** As 0.2.0 has it: a word anywhere in the hook's text decides. */
export function countOuterHooksByText(hooks: readonly ServerHook[]): number {
  const iterates = /asyncItera|for await|\byield\b|\bis\w*(?:stream|iterable|generator)/i;
  const first = hooks.findIndex((hook) => iterates.test(sourceOf(hook)));
  return first < 0 ? hooks.length : first;
}

/** How many hooks lie outside of the first one that iterates. Those inside it get the stream too. */
export function countOuterHooks(hooks: readonly ServerHook[]): number {
  const first = hooks.findIndex((hook) => {
    const code = tokensOf(hook).join(' ');
    if (iterations.some((iteration) => iteration.test(code))) return true;
    return !/stream_?End/i.test(sourceOf(hook)) && filtersByHelper(code);
  });
  if (first < 0) return hooks.length;
  warnOnce(
    "an 'around' hook iterates, so its 'next' returns the stream instead of waiting for its end. This is deprecated; filter items with the option 'mapItems'",
  );
  return first;
}
