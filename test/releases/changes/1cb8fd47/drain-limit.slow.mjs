// A call of 3 s runs while its server, which has a short `drainTimeoutMs`, is drained in each of three ways.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, serve, silent } from 'rserpool';
import { command, patient, run, startRegistrar, until } from './shared/operations.mjs';

await startRegistrar();
let isHealthy = true;
const causes = {
  operator: () => run(...command, 'drain', '--pool=operator', '--force'),
  program: (server) => server.drain(),
  sickness: () => (isHealthy = false),
};
for (const [pool, cause] of Object.entries(causes)) {
  const events = [];
  const service = {
    async work() {
      cause(server);
      // On a busy machine, the command needs seconds to start.
      if (pool === 'operator') await until(() => events.includes('taken out of service'));
      return sleep(3_000, 'done');
    },
  };
  const server = await serve(pool, service, {
    ...patient,
    log: (_level, event) => events.push(event),
    once: ['work'],
    drainTimeoutMs: 200,
    allowDrain: true,
    healthy: () => isHealthy,
    healthCheckIntervalMs: 20,
  });
  console.log(
    pool,
    await connect(pool, { log: silent, timeoutMs: pool === 'operator' ? 40_000 : 10_000 })
      .work()
      .catch((error) => error.code),
  );
}
process.exit();
