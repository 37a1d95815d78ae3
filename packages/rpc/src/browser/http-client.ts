import { originQuery, requestType } from './protocol.ts';
import type { Lookup } from './protocol.ts';
import { networkFailure, redirectFailure } from './request-failure.ts';
import type { PageOptions } from './options.ts';

/** A request that any relay answers, and that has no effect. */
const probeBody = JSON.stringify({ run: '' } satisfies Lookup);

/**
 * Posts the requests of one `connect`. A browser rejects `fetch` with the same error for a network failure, a CORS failure and a redirect
 * to another site's login page, so this sends probes to tell them apart.
 */
export class HttpClient {
  readonly #options: PageOptions;
  /** Where a redirect, such as a 308 that adds a slash, has led to a relay. */
  #workingRedirect: 'none' | 'same-origin' | 'cross-origin' = 'none';

  constructor(options: PageOptions) {
    this.#options = options;
  }

  /** @throws RequestFailure, or whatever is wrong with the headers, which must not look like a network failure */
  async post(url: string, body: string, signal: AbortSignal): Promise<Response> {
    const { headers: given } = this.#options;
    const headers = headersOf((typeof given === 'function' ? await given() : given) ?? {});
    headers.set('content-type', requestType);
    signal.throwIfAborted();
    const init = { method: 'POST', headers, body, signal };
    return this.#fetch(url, init).catch(async (thrown: unknown) => {
      const { origin } = globalThis as { origin?: string };
      if (origin === undefined || signal.aborted) throw networkFailure(thrown);
      const rejection = await originRejection(url, origin, signal);
      if (rejection !== undefined) return rejection;
      const target = await this.#redirectTarget(url, { ...init, body: probeBody });
      throw target === undefined ? networkFailure(thrown) : redirectFailure(url, target);
    });
  }

  onRelayResponse({ redirected, type }: Response): void {
    if (redirected) this.#workingRedirect = type === 'cors' ? 'cross-origin' : 'same-origin';
  }

  /** @returns undefined unless requests fail because of a redirect. Scripts cannot read a redirect's status or location. */
  async #redirectTarget(url: string, init: RequestInit): Promise<'foreign' | 'unreachable' | undefined> {
    const probe = async (more: RequestInit): Promise<Response['type']> => {
      const response = await this.#fetch(url, { ...init, ...more }).catch(() => undefined);
      return response?.type ?? 'error';
    };
    // The error page of that origin's proxy lacks CORS headers, and would look like a login page.
    if (this.#workingRedirect === 'cross-origin') return undefined;
    if ((await probe({ redirect: 'manual' })) !== 'opaqueredirect') return undefined;
    const isOtherOriginUp = (await probe({ mode: 'no-cors' })) === 'opaque';
    if ((await probe({})) !== 'error') return undefined;
    if (isOtherOriginUp) return 'foreign';
    // Either the target is down, or a Content Security Policy blocks it.
    return this.#workingRedirect === 'none' ? 'unreachable' : undefined;
  }

  #fetch(url: string, init: RequestInit): Promise<Response> {
    const { fetch: send = fetch } = this.#options;
    return send(url, init);
  }
}

/** This is only a hint: a browser without a network still reaches localhost. */
export function mayBeOffline(): boolean {
  return (globalThis as { navigator?: { onLine?: boolean } }).navigator?.onLine !== true;
}

/** Asks a relay on another origin whether it rejects this one. The request needs no preflight. @returns the rejection */
async function originRejection(
  url: string,
  origin: string,
  signal: AbortSignal,
): Promise<Response | undefined> {
  const isCrossOrigin = /^(https?:)?\/\//.test(url) && !url.startsWith(`${origin}/`);
  if (!isCrossOrigin) return undefined;
  const response = await fetch(url + originQuery, { method: 'POST', body: '?', signal }).catch(
    () => undefined,
  );
  return response?.status === 403 ? response : undefined;
}

/** The platform's own error quotes the invalid value, which is usually a credential. */
function headersOf(given: ConstructorParameters<typeof Headers>[0]): Headers {
  try {
    return new Headers(given);
  } catch {
    // An invalid name may be a misplaced credential too, so only a valid one is quoted.
    const entries = Object.entries(given ?? {});
    const [name] = entries.find(([key, value]) => isValidHeader(key, '') && !isValidHeader(key, value)) ?? [];
    throw new TypeError(
      name === undefined
        ? 'invalid headers: expected an object with valid HTTP header names'
        : `invalid headers: the value of '${name}' must be Latin-1 text without line breaks. Encode it, for example with encodeURIComponent.`,
    );
  }
}

function isValidHeader(name: string, value: unknown): boolean {
  try {
    return new Headers([[name, String(value)]]).has(name);
  } catch {
    return false;
  }
}
