// A server whose handlers block the event loop in their first run. Later runs return at once.
import { PoolElement } from 'rserpool';
import { serve } from 'rserpool/rpc';

const { blockMs, ...options } = JSON.parse(process.argv[2]);
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockMs);

function render(_, { attempt }) {
  if (attempt === 1) block();
  return attempt;
}
await serve('reports', { render }, { ...options, methods: ['render'] });
await PoolElement.register({
  ...options,
  pool: 'messages',
  commits: false,
  async serve(session) {
    for await (const message of session) {
      block();
      await session.send(message.text());
    }
  },
});
console.log('{}');
