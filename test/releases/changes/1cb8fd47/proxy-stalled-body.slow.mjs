// A server pauses for over a minute in a response of known length.
import { proxyUrl, startProxy, startRegistrar, webServer } from './shared/operations.mjs';

await startRegistrar();
await webServer((_, response) => {
  response.writeHead(200, { 'Content-Length': 5 }).write('who');
  setTimeout(() => response.end('le'), 63_000);
});
await startProxy();
console.log(await (await fetch(proxyUrl)).text().catch(() => 'cut'));
process.exit();
