// A caller asks the gateway for a token, with and without a session.
import { behindGateway } from './shared/operations.mjs';

const post = await behindGateway(
  class {
    count = 0;
    add() {
      return ++this.count;
    }
  },
);
for (const token of ['', (await post('add')).headers.get('RSerPool-Session')]) {
  const saved = await post('save', { 'RSerPool-Session': token }, '{}');
  console.log('status', saved.status);
  if (saved.ok)
    console.log('count', await (await post('add', { 'RSerPool-Session': await saved.json() })).json());
}
process.exit();
