// Bundled with a copy of the library, and loaded beside the installed one.
import { serve } from 'rserpool';
import { serverOptions } from './network.js';
import { Order } from './order.js';

export { RSerPoolError } from 'rserpool';
export const serveOrders = (handlers = Order) => serve('orders', handlers, serverOptions());
