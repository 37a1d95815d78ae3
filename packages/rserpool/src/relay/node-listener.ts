import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { relayOfRoute } from './web-route.ts';
import type { Exchange } from './web-route.ts';

/** Makes a listener for `node:http` or Express of a `handler`. */
export function nodeListener(
  handle: (request: Request) => Promise<Response>,
): (request: IncomingMessage, response: ServerResponse) => void {
  const relay = relayOfRoute.get(handle);
  const serve = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const { method = 'GET' } = incoming;
    const url = `http://localhost${incoming.url ?? '/'}`;
    const headers = incoming.headers as Record<string, string>; // only `set-cookie` is a list, and no request has it
    const body =
      method === 'POST' ? (incoming.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>) : null;
    outgoing.on('finish', () => incoming.resume()); // drops the rest of a body that is refused
    if (relay !== undefined) {
      const signal = { aborted: outgoing.destroyed };
      const respond: Exchange['respond'] = (status, own) => {
        outgoing.writeHead(status, own).flushHeaders();
        return outgoing;
      };
      outgoing.on('close', () => (signal.aborted = true));
      return relay({ method, url, headers, body, signal, respond });
    }
    const left = new AbortController();
    outgoing.on('close', () => outgoing.writableFinished || left.abort());
    const response = await handle(
      new Request(url, { method, headers, body, duplex: 'half', signal: left.signal }),
    );
    outgoing.setHeaders(response.headers).writeHead(response.status).flushHeaders();
    await pipeline(response.body ?? [], outgoing);
  };
  // What fails is a request that `Request` cannot express, or the connection.
  return (incoming, outgoing) => void serve(incoming, outgoing).catch(() => outgoing.destroy());
}
