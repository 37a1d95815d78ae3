// No server answers a GET within the proxy's timeout.
import { proxyUrl, startProxy, startRegistrar, webServer } from './shared/operations.mjs';

await startRegistrar();
let tries = 0;
await Promise.all([webServer(() => tries++), webServer(() => tries++)]);
await startProxy('--timeout=500ms');
console.log('status', (await fetch(proxyUrl)).status, { tries });
process.exit();
