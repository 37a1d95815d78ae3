// A program reads the phase of a server that falls sick and recovers.
import { once } from 'node:events';
import { startRegistrar, webServer } from './shared/operations.mjs';

await startRegistrar();
let isHealthy = true;
const server = await webServer(undefined, { healthy: () => isHealthy, healthCheckIntervalMs: 20 });
for (isHealthy of [false, true]) {
  await once(server, 'health');
  console.log(isHealthy, server.state.phase);
}
process.exit();
