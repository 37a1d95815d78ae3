// A payment has an Idempotency-Key, first without a token and then with one.
import { behindGateway } from './shared/operations.mjs';

const post = await behindGateway(
  class {
    count = 0;
    pay(_, call) {
      this.count++;
      return call.key;
    }
  },
);
const pay = (token) =>
  post('pay', { 'Idempotency-Key': 'order-7', 'RSerPool-Session': token }, '{"order":7,"cents":5}');
const first = await pay('');
const key = await first.json();
console.log('without a token:', key);
console.log(
  'the same with a token:',
  key === (await (await pay(first.headers.get('RSerPool-Session'))).json()),
);
process.exit();
