// One instance of the server: the cart's route and a queue worker. The worker could also run in its own process.
import { createServer } from 'node:http';
import { nodeListener } from 'rserpool/rpc/handler';
import { route } from './cart.ts';
import { prepareDatabase } from './database.ts';
import { startWorker } from './worker.ts';

process.on('disconnect', () => process.exit());
await prepareDatabase();
await startWorker();
const server = createServer(nodeListener(route));
server.listen(0, '127.0.0.1', () => process.send?.(server.address()));
