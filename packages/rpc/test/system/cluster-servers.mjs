import cluster from 'node:cluster';
import { once } from 'node:events';
import { Registrar, serve } from 'rserpool/rpc';

if (cluster.isPrimary) {
  const { asapAddress } = await Registrar.start({ asap: 'tcp://127.0.0.1:0', enrp: '127.0.0.1:0' });
  for (const POOL of ['north', 'south']) {
    const [address] = await once(cluster.fork({ POOL, RSERPOOL_REGISTRAR: asapAddress }), 'message');
    console.log(address);
  }
  process.exit(0);
}
const server = await serve(
  process.env.POOL,
  { who: () => process.env.POOL },
  { transport: 'tcp', methods: ['who'] },
);
process.send(server.address);
