// Bundled with a copy of the library, and loaded beside the installed one.
import { serve } from 'rserpool/rpc';
import { serverOptions } from './network.js';
import { Order } from './order.js';

export { RSerPoolError } from 'rserpool';

export const serveOrders = (handlers = Order, methods = ['add']) =>
  serve('orders', handlers, serverOptions(methods));
