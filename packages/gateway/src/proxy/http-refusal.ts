// Requests that reach no server because they are malformed. Node would answer them by itself, and tell nobody.
import { type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { headBytes } from './http-headers.ts';

/** Node's own choices. Any other error of its parser gets 400. */
const statuses: Readonly<Record<string, number>> = {
  ERR_HTTP_REQUEST_TIMEOUT: 408,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  HPE_HEADER_OVERFLOW: 431,
};

/** RFC 9112 section 3.2: with two Host headers, a server could serve another site than a filter before it has seen. */
export function hostProblem({ rawHeaders, httpVersion }: IncomingMessage): string | undefined {
  let count = 0;
  for (let index = 0; index < rawHeaders.length; index += 2)
    if (rawHeaders[index]?.length === 4 && rawHeaders[index]?.toLowerCase() === 'host') count++;
  if (count === 1 || (count === 0 && httpVersion !== '1.1')) return undefined;
  return `expected one Host header, got ${count}`;
}

export interface Refusal {
  readonly client: Socket;
  readonly status: number;
  readonly text: string;
  readonly request: IncomingMessage | undefined;
  /** The connection has a request that was accepted, and that ends with it. */
  readonly isUnderWay: boolean;
}

/** What Node's HTTP server keeps on a connection: the response that is being sent, and the request that is being read. */
interface HttpSocket {
  readonly _httpMessage?: ServerResponse | null;
  readonly parser?: { readonly incoming?: IncomingMessage | null } | null;
}

/** A client stops in the middle of an upload when the server has answered early, as with 413. That is no second request. */
function isInBodyOfAnsweredRequest(client: Socket): boolean {
  const { _httpMessage: response, parser } = client as HttpSocket;
  const request = parser?.incoming;
  if (request?.complete !== false) return false;
  return !response || (response.req === request && response.headersSent);
}

/** Answers what never becomes a request of the server, and ends the connection. */
export function refuseMalformed(server: Server, onRefused: (refusal: Refusal) => void): void {
  const refuse = (client: Socket, status: number, text: string, request?: IncomingMessage): void => {
    const underWay = (client as HttpSocket)._httpMessage;
    // Browsers open connections that they never use.
    if (client.bytesRead > 0) onRefused({ client, status, text, request, isUnderWay: Boolean(underWay) });
    if (underWay?.headersSent !== true)
      client.write(headBytes(`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`, [['Connection', 'close']]));
    client.destroy();
  };
  Object.assign(server, { requireHostHeader: false }); // hostProblem has that case too
  server.on('clientError', (error: NodeJS.ErrnoException, client: Socket) => {
    if (client.writable && !isInBodyOfAnsweredRequest(client))
      refuse(client, statuses[error.code ?? ''] ?? 400, error.message);
    else client.destroy();
  });
  server.on('connect', (request: IncomingMessage, client: Socket) => {
    refuse(client, 501, 'CONNECT is not supported', request);
  });
}
