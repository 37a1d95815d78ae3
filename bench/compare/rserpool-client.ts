import { connect } from 'rserpool/rpc';
import type { Order } from './rserpool-server.ts';

export const orders = connect<typeof Order>('orders');
