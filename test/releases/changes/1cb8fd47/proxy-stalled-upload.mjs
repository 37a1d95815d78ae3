// A client stops in the middle of its upload.
import { once } from 'node:events';
import { request } from 'node:http';
import { proxyUrl, startProxy, startRegistrar, webServer } from './shared/operations.mjs';

await startRegistrar();
await webServer();
await startProxy('--timeout=200ms');
const upload = request(proxyUrl, { method: 'POST', headers: { 'Content-Length': 8 } });
upload.write('half');
console.log('status', (await once(upload, 'response'))[0].statusCode);
process.exit();
