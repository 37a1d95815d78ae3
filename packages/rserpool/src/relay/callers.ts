import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { ApiError } from './api-error.ts';
import { describeText } from '../options/describe-value.ts';

type WithHeaders = Pick<IncomingMessage, 'headersDistinct'>;

export interface CallerOptions {
  /** These reach the servers as `call.meta['http.NAME']`. */
  readonly forwardHeaders?: readonly string[];
  /** Headers, or `cookie:NAME`, that tell one caller from another. Default: those that are forwarded, unless they differ in a retry. */
  readonly callerHeaders?: readonly string[];
}

/** Who has made a request. */
export interface Caller {
  readonly meta: Record<string, string>;
  /** @returns a key that no other caller has, nor any client of the library */
  scoped(key: string): string;
}

/** These keep their names in `call.meta`, so that a trace continues at the server. */
const traceHeaders = ['traceparent', 'tracestate'];
/** No caller can set the names that clients of the library use, such as 'user'. */
const metaPrefix = 'http.';
/** A retry must keep its key, although proxies number it anew, and although a phone may have changed its network. */
const differsInRetry = /(request|correlation)-id$|trace|^x-b3-|^baggage$|forwarded(-for|-server)?$|-ip$/;
const cookiePrefix = 'cookie:';

/** Reads from a request what its servers may know of the caller. */
export class Callers {
  readonly #forwarded: readonly string[];
  readonly #identifying: readonly string[];

  /** @param goesByLogins forwarded headers tell callers apart @throws RSerPoolError invalid-argument */
  constructor({ forwardHeaders = [], callerHeaders = [] }: CallerOptions, goesByLogins = true) {
    this.#forwarded = forwardHeaders.map((name) => checkName('--forward-header', name).toLowerCase());
    const given = callerHeaders.map((name) =>
      name.toLowerCase().startsWith(cookiePrefix)
        ? cookiePrefix + checkName('--caller-header', name.slice(cookiePrefix.length))
        : checkName('--caller-header', name).toLowerCase(),
    );
    const logins = this.#forwarded.filter((name) => goesByLogins && !differsInRetry.test(name));
    // Gateways that list them in another order must make the same keys.
    this.#identifying = [...new Set(given.length > 0 ? given : logins)].sort();
  }

  /** Whether the gateway looks at any header that may name a caller. */
  get areKnown(): boolean {
    return this.#forwarded.length + this.#identifying.length > 0;
  }

  /** @param secrets the gateway's own tokens: a header that has one counts as absent @throws ApiError */
  of(request: WithHeaders, secrets: readonly string[]): Caller {
    const unlessSecret = (value: string | undefined): string | undefined =>
      secrets.some((secret) => value?.includes(secret)) ? undefined : value;
    const valueOf = (name: string): string | undefined => {
      if (name.startsWith(cookiePrefix))
        return cookiesNamed(name.slice(cookiePrefix.length), valueOf('cookie'));
      const values = request.headersDistinct[name];
      // One may be the caller's own, and the other that of a proxy which vouches for it.
      if (name !== 'cookie' && (values?.length ?? 0) > 1)
        throw new ApiError(400, 'bad-request', `expected one header '${name}', got several`);
      return unlessSecret(values?.join('; '));
    };
    const meta = [
      ...traceHeaders.map((name) => [name, unlessSecret(headerOf(request, name))]),
      ...this.#forwarded.map((name) => [metaPrefix + name, valueOf(name)]),
    ].filter((entry): entry is [string, string] => entry[1] !== undefined);
    const identity = this.#identifying.map((name) => [name, valueOf(name) ?? null]);
    return {
      meta: Object.fromEntries(meta),
      scoped: (key) =>
        `http/${createHash('sha256')
          .update(JSON.stringify([identity, key]))
          .digest('base64url')}`,
    };
  }
}

/** The first one that is not empty. */
export function headerOf(request: WithHeaders, name: string): string | undefined {
  return request.headersDistinct[name.toLowerCase()]?.find((value) => value !== '');
}

/** A browser sends several of one name if their paths differ. */
function cookiesNamed(name: string, header = ''): string {
  const pairs = header.split(';').map((pair) => pair.trim());
  return pairs.filter((pair) => pair.split('=', 1)[0]?.trim() === name).join('; ');
}

/** RFC 9110 section 5.6.2, without the star, which users would take for a wildcard. */
function checkName(option: string, name: string): string {
  if (/^[\w!#$%&'+.^`|~-]+$/.test(name)) return name;
  throw new RSerPoolError(
    ErrorCode.invalidArgument,
    `${option}: expected a name such as Authorization, got ${describeText(name)}`,
  );
}
