// A pool element that answers nothing: options as JSON in the first argument. Prints a line of JSON when it is registered and for each message.
import { PoolElement } from '@rserpool/pool';

const element = await PoolElement.register({
  ...JSON.parse(process.argv[2] ?? '{}'),
  commits: false,
  serve: async (session) => {
    for await (const message of session) console.log(JSON.stringify({ received: message.text() }));
  },
});
console.log(JSON.stringify({ registered: element.id }));
