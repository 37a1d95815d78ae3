// One stream fails after a while, and another has its first item only after the gateway's timeout.
import { CallError } from 'rserpool';
import { setTimeout as sleep } from 'node:timers/promises';
import { behindGateway } from './shared/operations.mjs';

const service = {
  async *refused() {
    yield await sleep(800).then(() => Promise.reject(new CallError('forbidden', 'not yours')));
  },
  async *late() {
    yield await sleep(3_000, 'apples');
  },
};
const post = await behindGateway(service, '2s');
for (const method of ['refused', 'late']) {
  const response = await post(method);
  const first = JSON.parse((await response.text()).split('\n')[0]);
  console.log(response.status, response.headers.get('Content-Type'), first.error?.code ?? first.item);
}
process.exit();
