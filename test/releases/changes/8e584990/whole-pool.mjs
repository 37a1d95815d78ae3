// Corrects 0.6.0: a watch silently listed only 128 servers of a larger pool.
import { PoolElement, PoolUser } from 'rserpool';
import { startRegistrar } from './shared/pool.mjs';

const network = await startRegistrar();
for (let port = 7000; port < 7130; port++)
  await PoolElement.register({ ...network, pool: 'Web', service: `tcp://127.0.0.1:${port}` });
const { value: servers } = await new PoolUser(network).watch('Web').next();
console.log(servers.length);
process.exit();
