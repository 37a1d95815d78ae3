import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { describeText } from '@rserpool/pool/internal';
import type { CallingPool } from '../client/calling-pool.ts';
import { ApiError } from './api-error.ts';

type WithHeaders = Pick<IncomingMessage, 'headersDistinct'>;
type CalledPool = Pick<CallingPool, 'name' | 'host'>;

export interface CallerOptions {
  /** These reach the servers as `call.meta['http.NAME']`. */
  readonly forwardHeaders?: readonly string[];
  /** A gateway's headers, or `cookie:NAME`, that tell one caller from another. Idempotency keys depend on their names and values. */
  readonly callerHeaders?: readonly string[] | undefined;
}

/** A request's use of an idempotency key that its caller has chosen. */
interface KeyUse {
  readonly hasSession: boolean;
  /** The caller headers that the request lacks. */
  readonly missing: readonly string[];
}

/** Who has made a request. */
export interface Caller {
  readonly meta: Record<string, string>;
  /** @returns a key that no other caller has, nor any client of the library */
  scoped(key: string, hasSession: boolean): string;
  /**
   * Warns, once per pool, if the key from `scoped` can be shared by different users, because the request lacks a caller header.
   * @param lacksOwners the service is known to lack the option `owner`. A gateway learns that only during its first call.
   */
  warnAboutKey(pool: CalledPool, lacksOwners: boolean): void;
}

/** These keep their names in `call.meta`, so that a trace continues at the server. */
const traceHeaders = ['traceparent', 'tracestate'];
/** No caller can set the names that clients of the library use, such as 'user'. */
const metaPrefix = 'http.';
const cookiePrefix = 'cookie:';
const callerFlag = '--caller-header';

/** Reads from a request what its servers may know of the caller. */
export class Callers {
  readonly #forwarded: readonly string[];
  readonly #identifying: readonly string[];
  /** The warnings that have been logged, each with its pool. */
  readonly #warned = new Set<string>();

  /**
   * @param forwardOption how messages spell `forwardHeaders`: as a handler's option, or as a gateway's flag
   * @throws RSerPoolError invalid-argument
   */
  constructor({ forwardHeaders = [], callerHeaders = [] }: CallerOptions, forwardOption: string) {
    this.#forwarded = forwardHeaders.map((name) => checkName(forwardOption, name).toLowerCase());
    const given = callerHeaders.map((name) =>
      name.toLowerCase().startsWith(cookiePrefix)
        ? cookiePrefix + checkName(callerFlag, name.slice(cookiePrefix.length))
        : checkName(callerFlag, name).toLowerCase(),
    );
    // Gateways that list them in another order must make the same keys.
    this.#identifying = [...new Set(given)].sort();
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
    const identity = this.#identifying.map((name) => [name, valueOf(name) ?? null] as const);
    let keyUse: KeyUse | undefined;
    return {
      meta: Object.fromEntries(meta),
      scoped(key, hasSession) {
        const missing = identity.filter(([, value]) => (value ?? '') === '').map(([name]) => name);
        keyUse = { hasSession, missing };
        return `http/${createHash('sha256')
          .update(JSON.stringify([identity, key]))
          .digest('base64url')}`;
      },
      warnAboutKey: (pool, lacksOwners) => {
        if (keyUse === undefined || keyUse.hasSession) return;
        if (lacksOwners) this.#warnOfMissing(pool, keyUse.missing);
      },
    };
  }

  #warnOfMissing(pool: CalledPool, missing: readonly string[]): void {
    for (const name of missing)
      this.#warnOnce(
        pool,
        'caller header missing',
        `A request with an idempotency key lacks '${name}', which ${callerFlag} names. ` +
          'Callers without it can share their keys. Check the spelling, and let anonymous visitors use random keys.',
      );
  }

  #warnOnce({ name, host }: CalledPool, event: string, text: string): void {
    const warning = `${name}\n${text}`;
    if (this.#warned.has(warning)) return;
    this.#warned.add(warning);
    host.log('warn', event, { text, pool: name });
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
