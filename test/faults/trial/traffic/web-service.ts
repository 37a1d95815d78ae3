// A web server that knows nothing of RSerPool, for the proxy.
import { createHash } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../events.ts';

export const ports = { web: 8080, proxy: 8000, gateway: 8500 } as const;

/** The body of the response to `/?id=…&sizeBytes=…&delayMs=…`. It depends on every byte of the request's address and body. */
export function webAnswer(url: string, body: Uint8Array): Buffer {
  const outputLength = Number(new URLSearchParams(url.slice(2)).get('sizeBytes'));
  return createHash('shake128', { outputLength }).update(url).update(body).digest();
}

/** Reports each request before it answers, so that the count does not depend on the proxy. */
export function webServer(report: (what: Report) => void, onWork: () => void): Server {
  // It sets no time limits and closes no idle connection, so no failure is its own. Keep-alives end what a cut line has left open.
  const timing = { keepAliveTimeout: 0, requestTimeout: 0, keepAlive: true, keepAliveInitialDelay: 5_000 };
  return createServer(timing, (request, response) => {
    const { url = '' } = request;
    const query = new URLSearchParams(url.slice(2));
    report({ event: 'arrived', id: query.get('id') ?? '' });
    onWork();
    Promise.all([buffer(request), sleep(Number(query.get('delayMs')))]).then(
      ([body]) => response.end(webAnswer(url, body)),
      () => response.destroy(),
    );
  });
}
