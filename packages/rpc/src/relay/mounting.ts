// Recognises mistakes in how an application has mounted its route.
import type { ServerResponse } from 'node:http';

export const mountingEvent = 'route mounted incorrectly';

export const mountingAdvice = {
  notRequest:
    'The route expects a Fetch API Request. In Express or node:http, mount nodeListener(route). ' +
    'In Fastify, call nodeListener(route) with request.raw and reply.raw. In Hono, call route(c.req.raw).',
  notNodeResponse:
    'nodeListener(route) expects the request and response of node:http. In Fastify, pass request.raw and reply.raw. ' +
    'In Hono, call route(c.req.raw) without nodeListener. In Next.js, export the route itself.',
  bodyRead:
    'The request body was already read before it reached the handler. Mount the route before the middleware or body parser that reads it, ' +
    'or read request.clone() instead.',
} as const;

/** The code of the error from reading a locked `ReadableStream`. */
export const bodyReadCode = 'ERR_INVALID_STATE';

/** Stands in for a body that middleware has consumed, which would otherwise look like an empty request. */
export const consumedBody: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]: () => ({
    next: () => Promise.reject(Object.assign(new TypeError(mountingAdvice.bodyRead), { code: bodyReadCode })),
  }),
};

/** Not `instanceof`, because frameworks have their own Request classes. */
export function isRequest(value: unknown): boolean {
  const { headers } = Object(value) as Partial<Request>;
  return Symbol.iterator in Object(headers);
}

export function isNodeResponse(value: unknown): value is ServerResponse {
  return typeof (Object(value) as Partial<ServerResponse>).writeHead === 'function';
}
