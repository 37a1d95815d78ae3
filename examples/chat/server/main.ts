// One instance of the server. On SIGTERM, its routes drain, and pages take their answers to another instance.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeListener, sweep } from 'rserpool/rpc/handler';
import { serviceAuthorization } from '../demo/login.ts';
import { chatRoute, inboxRoute } from './route.ts';

const [chat, inbox] = [nodeListener(chatRoute), nodeListener(inboxRoute)];
const server = createServer((request, response) =>
  request.url?.startsWith('/api/inbox/') ? inbox(request, response) : chat(request, response),
);
server.listen(0, '127.0.0.1', () => process.send?.(server.address()));
process.on('disconnect', () => process.exit());

// Finishes the refunds and answers that have lost their server, or whose shop or model has failed.
const meta = { 'http.authorization': serviceAuthorization };
for (;;) {
  await sleep(Number(process.env['SWEEP_MS'] ?? 5_000));
  await sweep(chatRoute, { meta }).catch((error: unknown) =>
    console.error(`The sweep has failed: ${String(error)}`),
  );
}
