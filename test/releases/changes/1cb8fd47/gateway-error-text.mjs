// A handler throws a plain error, in a call and in a stream.
import { behindGateway } from './shared/operations.mjs';

const post = await behindGateway({
  buy() {
    throw new Error('sold out');
  },
  async *list() {
    yield 'apples';
    throw new Error('no more');
  },
});
for (const method of ['buy', 'list']) {
  const response = await post(method);
  console.log(response.status, (await response.text()).trim());
}
process.exit();
