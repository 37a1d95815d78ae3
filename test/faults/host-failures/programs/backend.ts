// Somebody else's server, which `register` or `sara node` puts into a pool. It answers as 'backend'.
//   node backend.js http|rtsp PORT
//   node backend.js sip PORT HOST...
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCamera } from '../peers/rtsp.ts';

const name = 'backend';
const [protocol, portText, ...hosts] = process.argv.slice(2);
const port = Number(portText);

if (protocol === 'http') createServer((_request, response) => response.end(name)).listen(port, '0.0.0.0');
else if (protocol === 'rtsp') await startCamera(name, '0.0.0.0', port);
else await Promise.all(hosts.map(answerCalls));

/** The host may get the address later. */
async function answerCalls(host: string): Promise<void> {
  const { AnsweringServer } = await import('@rserpool/sara');
  const start = (): Promise<unknown> => AnsweringServer.start({ host, port }, name, () => undefined);
  while ((await start().catch(() => undefined)) === undefined) await sleep(200);
}
