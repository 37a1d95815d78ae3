import { parseAddress, wrongAddress } from '../network/address.ts';
import { wrongArgument } from '../options/check-options.ts';
import type { Check } from '../options/check-options.ts';
import type { HttpAddress } from './http-server.ts';

/** The option that servers and registrars have for probes and metrics. */
export interface ProbeOptions {
  /**
   * The address at which the process answers `/healthz`, `/readyz` and `/metrics` over HTTP: `'127.0.0.1:9090'`, or `':9090'` for all
   * interfaces. A registrar also answers `/state`. Servers and registrars of one process can share an address. Default: RSERPOOL_PROBES, or
   * false for no HTTP server.
   */
  readonly probes?: string | false | undefined;
}

const defaultPort = 9090;
const expected = "an address like ':9090' or '127.0.0.1:9090'";

/** @throws RSerPoolError invalid-argument */
export function parseHttpAddress(text: string, what: string): HttpAddress {
  // A bare number would pass for a host.
  if (/^\d*$|[/?,]/.test(text)) throw wrongAddress(what, expected, text);
  const { hosts, port = defaultPort } = parseAddress(/^:\d+$/.test(text) ? `[::]${text}` : text, what);
  return { host: hosts[0], port };
}

export const probesCheck: Check = (value, what) => {
  if (typeof value === 'string') parseHttpAddress(value, what);
  else if (value !== false) throw wrongArgument(what, expected, value);
  return value;
};
