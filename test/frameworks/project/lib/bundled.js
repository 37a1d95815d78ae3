// Bundled with a copy of the library, and loaded beside the installed one.
import { serve as deprecatedServe } from 'rserpool';
import { serve } from 'rserpool/rpc';
import { serverOptions } from './network.js';
import { Order } from './order.js';

export { RSerPoolError } from 'rserpool';

/** By entry point. The deprecated one reads the source text of methods and signal listeners, which a minifier changes. */
export const serveOrders = {
  'rserpool/rpc': (handlers = Order, methods = ['add']) => serve('orders', handlers, serverOptions(methods)),
  rserpool: (handlers = Order) => deprecatedServe('orders', handlers, serverOptions()),
};
