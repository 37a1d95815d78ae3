import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import { isLoopback } from '@rserpool/pool-engine';
import { type Log, silent } from '@rserpool/pool';
import { isOwnHost } from '@rserpool/pool/internal';
import { ApiError, allowingHeaders, readOrigin, refusingHeaders } from '@rserpool/rpc/internal';
import { invalid } from '../gateway-error.ts';
import type { ListenAddress } from '../listener.ts';
import { type PermissionOptions, Permissions } from './permissions.ts';

/** Some permission has to be given unless only this machine can connect. */
export interface GuardOptions extends PermissionOptions {
  readonly listen: ListenAddress;
  readonly log?: Log;
  /** Names for the Host header, beside IP addresses and localhost. */
  readonly hostNames?: readonly string[];
  /** Web pages that may use the API, such as `https://shop.example`. */
  readonly origins?: readonly string[];
}

/** What a form of another site can send, without the browser asking first. */
const formType = /^\s*($|text\/plain|multipart\/form-data|application\/x-www-form-urlencoded)/i;

/** Decides who may use the HTTP API. Loopback alone is not enough: any web page can send requests there. */
export class ApiGuard {
  readonly permissions: Permissions;
  readonly #hostNames: readonly string[];
  readonly #origins: ReadonlySet<string>;
  readonly #forwardsLogins: boolean;
  readonly #log: Log;

  /**
   * @param forwardsLogins servers go by headers, which a browser may add to a request that another site has made
   * @throws RSerPoolError invalid-argument
   */
  constructor(options: GuardOptions, forwardsLogins = false) {
    const { listen, hostNames = [], origins = [] } = options;
    const host = 'host' in listen ? listen.host : 'localhost';
    const isLocal = host === 'localhost' || (isIP(host) !== 0 && isLoopback(host));
    this.permissions = new Permissions(options);
    if (this.permissions.isOpen && !isLocal)
      throw invalid(`other machines can reach ${host}, so the API needs a token (--token-file)`);
    this.#hostNames = [host, ...hostNames];
    this.#origins = new Set(origins.map(readOrigin));
    this.#log = options.log ?? silent;
    this.#forwardsLogins = forwardsLogins;
  }

  /**
   * Sets the CORS headers. A preflight needs no token, as browsers send none.
   * @param pool that the request names, if it is one of the gateway's
   * @throws ApiError
   */
  admit({ headers, method, url = '' }: IncomingMessage, response: ServerResponse, pool?: string): void {
    // A page can point its own name at our address (DNS rebinding), and then sends no Origin.
    if (!isOwnHost(headers.host, { names: this.#hostNames, admitsDotless: false }))
      throw new ApiError(421, 'wrong-host', 'use an IP address, localhost, or a name given by --http-name');
    if (headers.origin !== undefined) {
      if (!this.#origins.has(headers.origin)) {
        response.setHeaders(refusingHeaders(headers.origin, url, this.#log));
        throw new ApiError(403, 'wrong-origin', 'this origin is not given by --allow-origin');
      }
      response.setHeaders(
        allowingHeaders(headers.origin, headers['access-control-request-headers'], this.#forwardsLogins),
      );
    } else if (this.#forwardsLogins && method === 'POST') {
      // Browsers add cookies and Basic or Negotiate logins by themselves. Without an Origin, only the type tells such a request from a form's.
      const hasLogin = headers.cookie !== undefined || !/^Bearer /i.test(headers.authorization ?? 'Bearer ');
      if (hasLogin && formType.test(headers['content-type'] ?? ''))
        throw new ApiError(
          415,
          'wrong-type',
          "with a cookie or a login, send 'Content-Type: application/json'",
        );
    }
    if (method !== 'OPTIONS') this.permissions.check(headers, method === 'POST' ? 'call' : 'list', pool);
  }
}
