// Evaluated again whenever a check edits version.js. It serves one pool twice, on purpose.
import { connect, serve } from 'rserpool/rpc';
import { clientOptions, serverOptions } from './network.js';
import { version } from './version.js';

const starting = [1, 2].map(() => serve('versions', { version: () => version }, serverOptions(['version'])));
const steady = connect('steady', clientOptions());

/** Uses the client, and names those of the servers that have not been drained. */
export async function report() {
  const order = steady.session();
  await order.add({ apples: 1 });
  await order.close();
  const servers = (await Promise.all(starting)).filter(({ signal }) => !signal.aborted);
  return { version, ids: servers.map(({ id }) => id) };
}
