// A caller that does not ask for a stream gets an empty one.
import { behindGateway } from './shared/operations.mjs';

const post = await behindGateway({
  async *list() {
    yield* [];
  },
});
const response = await post('list');
console.log(response.status, response.headers.get('Content-Type'), await response.text());
process.exit();
