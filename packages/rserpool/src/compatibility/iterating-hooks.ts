// 0.2 tells by the source of a hook whether its `next` gives a stream or waits for the end of it.
import type { RunStyle } from '../calls/handler-run.ts';
import { nested } from '../calls/hooks.ts';
import type { ServerHook } from '../calls/hooks.ts';
import { sourceOf } from '../calls/served-methods.ts';
import { warnOnce } from './deprecations.ts';

const iterates = /asyncItera|for await|\byield\b|\bis\w*(?:stream|iterable|generator)/i;
/** A bound function, or one that ends by handing all its parameters to another. */
const hidesItsCode =
  /\[native code] }$|^[^(]*\(([^)]+)\)[^]*(?:=>|return)\s*(?:await )?[\w$.#]+\(\1\)[\s;}]*$/;

/** A hook that iterates, to filter items for example, needs the stream itself. Others wait for its end, like that of any call. */
export function hooksOf(
  hooks: readonly ServerHook[],
): Pick<RunStyle, 'outerHook' | 'innerHook' | 'onStream'> {
  const first = hooks.findIndex((hook) => iterates.test(sourceOf(hook)));
  const outer = first < 0 ? hooks : hooks.slice(0, first);
  return {
    outerHook: outer.length > 0 ? nested(outer) : undefined,
    innerHook: first < 0 ? undefined : nested(hooks.slice(first)),
    onStream: outer.some((hook) => hidesItsCode.test(sourceOf(hook))) ? warnOfUnseenItems : undefined,
  };
}

/** Such a hook may be a filter of 0.1, or a login of 0.2, which must keep working. Nothing tells them apart. */
function warnOfUnseenItems(): void {
  warnOnce(
    "a stream passes a bound or wrapped 'around' hook, which does not get its items. If that hook is to filter them, look for Symbol.asyncIterator in its own code, or set compatibility '0.1'",
    'Warning',
  );
}
