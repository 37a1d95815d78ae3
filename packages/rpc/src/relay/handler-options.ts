import { listOf, pick, poolName, text } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import type { HolderParts } from '@rserpool/rpc-engine';
import { invalid } from '../calls/entry-options.ts';
import { storeCheck } from '../named/store.ts';
import type { Store } from '../named/store.ts';
import { serveChecks } from '../server/serve-options.ts';
import type { ServeOptions } from '../server/serve-options.ts';
import { checkNames } from '../server/served-methods.ts';

const ofServe = [
  'methods',
  'context',
  'inputs',
  'around',
  'owner',
  'mapItems',
  'once',
  'readAhead',
  'migrate',
  'maxStateBytes',
  'maxTokenAgeMs',
  'maxConcurrentCalls',
  'maxQueuedCalls',
  'adaptiveConcurrency',
  'memoryBudget',
  'maxStreams',
  'drainTimeoutMs',
  'signals',
  'exitAfterDrain',
  'log',
  'environment',
] as const;

/** Options of {@link handler}. The options that it shares with `serve` have the same meaning. */
export interface HandlerOptions<H = object, Context = never> extends Pick<
  ServeOptions<H, Context>,
  (typeof ofServe)[number]
> {
  /**
   * A name for the service. Session tokens are bound to it: a `handler` or `serve` accepts them only with the same pool name and state
   * key.
   */
  readonly pool: string;
  /**
   * The state key, which encrypts what browsers hold: 64 hexadecimal digits, as `openssl rand -hex 32` prints them. All instances need the
   * same one, and requests fail with 'no-key' without it. To replace it, deploy `old,new`, then `new,old`, then `new`. Default: RSERPOOL_KEY.
   */
  readonly key?: string | undefined;
  /**
   * The origins that may call the route (CORS and CSRF checks), such as `https://shop.example`. Default: only the route's own origin,
   * provided that it uses HTTPS, localhost or an IP address.
   */
  readonly origins?: readonly string[] | undefined;
  /** Headers that hooks and handlers get as `call.meta['http.NAME']`. Default: `['authorization', 'cookie']`. */
  readonly forwardHeaders?: readonly string[] | undefined;
  /**
   * Keeps the sessions in the application's database, where pages open them with `session({ id })`. The route then serves no other
   * sessions, and neither takes nor gives tokens. It needs a class and the option `owner`. Default: each browser holds its own session.
   */
  readonly store?: Store | undefined;
  /**
   * The methods whose unfinished calls a page may abandon in a named session. Abandoning drops a call's changes to the state and keeps the
   * effects of its steps, so never list a method that spends a balance or a quota. It needs the option `store`. Default: none.
   */
  readonly abandonable?: readonly string[] | undefined;
}

export const handlerChecks = {
  ...pick(serveChecks, ofServe),
  pool: poolName,
  key: serveChecks.key,
  store: storeCheck,
  abandonable: listOf('names of methods', text),
  origins: listOf('origins', text),
  forwardHeaders: listOf('names of headers', text),
} as Checks<HandlerOptions<object, unknown>>;

/** @throws RSerPoolError invalid-argument if the option `abandonable` does not fit the others */
export function pageMethodsOf(
  methods: readonly string[],
  { abandonable = [], store }: Pick<HandlerOptions, 'abandonable' | 'store'>,
): NonNullable<HolderParts['pageMethods']> {
  const listed = new Set(methods);
  checkNames('abandonable', abandonable, listed);
  if (abandonable.length > 0 && store === undefined)
    throw invalid(
      "handler: option 'abandonable' needs the option 'store'. A page that holds its own session can abandon any call.",
    );
  return { listed, abandonable: new Set(abandonable) };
}
