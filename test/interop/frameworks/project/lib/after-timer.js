// Serves between two timers of one millisecond, where the stack has frames of Node's event loop.
import { serve } from 'rserpool/rpc';
import { serverOptions } from './network.js';

await new Promise((resolve) => {
  setTimeout(resolve);
  setTimeout(() => undefined);
});
export const server = await serve('late', { ping() {} }, serverOptions(['ping']));
