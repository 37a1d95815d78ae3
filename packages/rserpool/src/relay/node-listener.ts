import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';

/** Makes a listener for `node:http` or Express of a `handler`. */
export function nodeListener(
  handle: (request: Request) => Promise<Response>,
): (request: IncomingMessage, response: ServerResponse) => void {
  const serve = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const { method = 'GET', url = '/' } = incoming;
    const left = new AbortController();
    outgoing.on('close', () => left.abort());
    outgoing.on('finish', () => incoming.resume()); // drops the rest of a body that is refused
    const headers = Object.entries(incoming.headers).map(([name, value]): [string, string] => [
      name,
      String(value),
    ]);
    const body =
      method === 'POST' ? (incoming.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>) : null;
    const response = await handle(
      new Request(`http://localhost${url}`, { method, headers, body, duplex: 'half', signal: left.signal }),
    );
    outgoing.setHeaders(response.headers).writeHead(response.status).flushHeaders();
    await pipeline(response.body ?? [], outgoing);
  };
  // What fails is a request that `Request` cannot express, or the connection.
  return (incoming, outgoing) => void serve(incoming, outgoing).catch(() => outgoing.destroy());
}
