// Serves a method with two steps, the first of which reports its start. Options are JSON in the first argument.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';

const handlers = {
  async run(stepMs, call) {
    await call.step('first', () => {
      console.log(JSON.stringify({ started: 'first' }));
      return sleep(stepMs);
    });
    return call.step('second', () => 'done');
  },
};
const server = await serve('Steps', handlers, { methods: ['run'], ...JSON.parse(process.argv[2]) });
console.log(JSON.stringify({ registered: server.id }));
