// A script looks for a sick server in `dump`, and drains its pool. The sick server takes no orders.
import { once } from 'node:events';
import { command, run, startRegistrar, webServer } from './shared/operations.mjs';

await startRegistrar();
let isHealthy = true;
await webServer(undefined, { allowDrain: true });
const sick = await webServer(undefined, {
  elementId: 0x51c,
  healthy: () => isHealthy,
  healthCheckIntervalMs: 20,
});
isHealthy = false;
await once(sick, 'health');
console.log('listed:', (await run(...command, 'dump', '--timeout=100s')).output.includes('0x0000051c'));
console.log('exit code', (await run(...command, 'drain', '--pool=Web', '--force', '--timeout=100s')).code);
process.exit();
