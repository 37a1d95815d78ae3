// In 0.2, a server hook whose own code iterates gets the stream from `next`, and returns the one to send.
import type { ServerHook } from '../calls/hooks.ts';
import { tokensOf } from '../calls/source-tokens.ts';
import { warnOnce } from './deprecations.ts';

/** No `yield` is among them: compilers write that for `await`, and a filter needs an async generator for its own. */
const iterations = [
  /\bfor await \(/,
  /(?<![\w$#])Symbol \. asyncIterator(?![\w$])/,
  /(?:^|(?<!\.) )async (?:function \* (?:\S+ )?|\* \S+ )\(.* yield /,
  // What TypeScript, esbuild, Babel and SWC call in place of these for targets before ES2018.
  / (?:__asyncValues|__asyncGenerator|__forAwait|_asyncIterator|_async_iterator) (?:\) )?\(/,
];

/** How many hooks lie outside of the first one that iterates. Those inside it get the stream too. */
export function countOuterHooks(hooks: readonly ServerHook[]): number {
  const first = hooks.findIndex((hook) => {
    const code = tokensOf(hook).join(' ');
    return iterations.some((iteration) => iteration.test(code));
  });
  if (first < 0) return hooks.length;
  warnOnce(
    "an 'around' hook iterates, so its 'next' gives the stream instead of waiting for its end. Filter items with the option 'mapItems'",
  );
  return first;
}
