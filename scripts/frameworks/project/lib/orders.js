import { connect } from 'rserpool';
import { clientOptions } from './network.js';

const orders = connect('orders', clientOptions());

export async function addApples(from, apples) {
  const order = orders.session({ from });
  return { total: await order.add({ apples }), token: await order.save() };
}
