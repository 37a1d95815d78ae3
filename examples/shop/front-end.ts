// A front end. It continues the visitor's session for each request, so any front end can take any request.
import Fastify from 'fastify';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { CallError, connect } from 'rserpool/rpc';
import type { Methods } from 'rserpool/rpc';
import type { Cart } from './carts.ts';

const carts = connect<typeof Cart>('carts');
const attributes = 'Path=/; HttpOnly; SameSite=Strict';

async function withCart<T>(
  request: FastifyRequest,
  reply: FastifyReply,
  use: (cart: Methods<Cart>) => Promise<T>,
): Promise<T> {
  const cart = carts.session({ from: /(?:^|; )cart=([^;]+)/.exec(request.headers.cookie ?? '')?.[1] });
  const save = async (): Promise<void> =>
    void reply.header('set-cookie', `cart=${await cart.save()}; ${attributes}`);
  const result = await use(cart).catch(async (error: unknown) => {
    // This token has the steps so far, and the next checkout goes on behind them.
    if (error instanceof CallError && error.code === 'unfinished') await save();
    throw error;
  });
  await save();
  return result;
}

const app = Fastify();
app.post<{ Params: { sku: string } }>('/items/:sku', async (request, reply) =>
  Object.fromEntries(await withCart(request, reply, (cart) => cart.add(request.params.sku))),
);
app.post('/checkout', async (request, reply) => ({
  receipt: await withCart(request, reply, (cart) => cart.checkOut()),
}));
app.setErrorHandler((error, _, reply) => {
  if (!(error instanceof CallError)) throw error;
  if (error.code === 'token-expired' || error.code === 'state-refused')
    reply.header('set-cookie', `cart=; Max-Age=0; ${attributes}`);
  const mayRetry = ['timeout', 'overloaded', 'unfinished'].includes(error.code);
  return reply.code(mayRetry ? 503 : 400).send({ code: error.code });
});

const address = await app.listen({ host: '127.0.0.1', port: 0 });
process.send?.(address);
