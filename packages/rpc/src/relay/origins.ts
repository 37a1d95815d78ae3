// Which web pages may call, and what their browsers are told.
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { originQuery } from '../browser/protocol.ts';

/** An origin as browsers send it. Those of apps and extensions, such as `tauri://localhost`, are 'null' to `URL`. @throws RSerPoolError */
export function readOrigin(text: string): string {
  const { protocol = '', host = '' } = URL.canParse(text) ? new URL(text) : {};
  if (host !== '' && !host.includes('*') && protocol !== 'file:') return `${protocol}//${host}`;
  throw new RSerPoolError(
    ErrorCode.invalidArgument,
    `expected an origin such as https://shop.example, got '${text}'`,
  );
}

/** In a request with cookies, `*` is no wildcard, so the headers are named too. @param asked the headers that a preflight asks for */
export function allowingHeaders(
  origin: string,
  asked: string | undefined,
  withLogins: boolean,
): Map<string, string> {
  const headers = new Map([
    ['Access-Control-Allow-Origin', origin],
    ['Access-Control-Allow-Headers', (withLogins ? asked : undefined) ?? 'Authorization, *'],
    ['Access-Control-Expose-Headers', withLogins ? 'RSerPool-Session, *' : '*'],
    ['Access-Control-Max-Age', '600'],
  ]);
  return withLogins ? headers.set('Access-Control-Allow-Credentials', 'true') : headers;
}

/** Logs a refusal. @returns its headers, which let a page read it only if that has asked for nothing else */
export function refusingHeaders(origin: string, url: string, log: Log): Map<string, string> {
  const advice =
    "If this origin is yours, list it in the handler's 'origins' or the gateway's --allow-origin.";
  log('warn', 'origin refused', { text: `${JSON.stringify(origin.slice(0, 200))}. ${advice}` });
  return new Map(url.endsWith(originQuery) ? [['Access-Control-Allow-Origin', '*']] : []);
}
