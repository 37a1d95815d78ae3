import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import { redactCredentials } from '@rserpool/pool-engine';
import { parseServiceAddress } from '@rserpool/pool';
import type { ServerAddress } from '@rserpool/pool/internal';
import { addressOf } from '../engines/server.ts';
import { invalid } from '../gateway-error.ts';

/**
 * A check like Kubernetes' HTTP probe: a status from 200 to 399 passes, and certificates are not verified,
 * since they do not name the local address.
 * @param target a path at the server itself, or a URL
 * @returns the check, which asks for a path at the server's published address, and rejects with the cause of a failure
 * @throws RSerPoolError invalid-argument
 */
export function httpCheck(
  service: string,
  target: string,
): (server: ServerAddress, signal: AbortSignal) => Promise<true> {
  const url = checkedUrl(service, target);
  const get = url.protocol === 'https:' ? httpsGet : httpGet;
  // Servers that list their allowed names know the one in the URL, but seldom their network address.
  const headers = { 'User-Agent': 'rserpool-check', Host: url.host };
  const options = { agent: false, rejectUnauthorized: false, headers };
  return (server, signal) =>
    new Promise((resolve, reject) => {
      const asked = new URL(url);
      if (target.startsWith('/')) asked.host = addressOf(server);
      const fail = (text: string): void => reject(new Error(`GET ${asked.origin}${asked.pathname}: ${text}`));
      const request = get(asked, { ...options, signal }, (response) => {
        const { statusCode = 0 } = response.resume();
        if (statusCode >= 200 && statusCode < 400) resolve(true);
        else fail(`status ${statusCode}`);
      });
      request.on('error', ({ message }) => fail(message));
    });
}

function checkedUrl(service: string, target: string): URL {
  const { protocol, hosts, port } = parseServiceAddress(service, '<server>');
  const isPath = target.startsWith('/') && protocol === 'tcp';
  const text = isPath ? `http://${addressOf({ host: hosts[0] ?? '127.0.0.1', port })}${target}` : target;
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text);
  throw invalid(
    `HTTP check: expected a URL, or for a TCP server a path such as /healthz, got '${redactCredentials(target)}'`,
  );
}
