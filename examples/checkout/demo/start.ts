// Starts the demo. The mocks reply slowly, so that a visitor has time to interrupt an order.
import { setTimeout as sleep } from 'node:timers/promises';
import { startEmbeddedPostgres } from './embedded-postgres.ts';
import { Site } from './site.ts';

const site = new Site({
  port: Number(process.env['PORT'] ?? 0),
  databaseUrl: process.env['DATABASE_URL'] || (await startEmbeddedPostgres()),
  delayReply: (service) => sleep(service === 'Server' ? 0 : 3_000),
});
await site.start();
console.log(`Open ${site.url} and buy some tea. Ctrl-C ends it all.`);
