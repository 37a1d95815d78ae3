// A call of 3 s runs while its server, which has a short `drainTimeoutMs`, is drained in each of three ways.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, serve, silent } from 'rserpool';
import { command, patient, run, startRegistrar } from './shared/operations.mjs';

await startRegistrar();
let isHealthy = true;
const causes = {
  operator: () => run(...command, 'drain', '--pool=operator', '--force'),
  program: (server) => server.drain(),
  sickness: () => (isHealthy = false),
};
for (const [pool, cause] of Object.entries(causes)) {
  const service = {
    work() {
      cause(server);
      return sleep(3_000, 'done');
    },
  };
  const server = await serve(pool, service, {
    ...patient,
    once: ['work'],
    drainTimeoutMs: 200,
    allowDrain: true,
    healthy: () => isHealthy,
    healthCheckIntervalMs: 20,
  });
  console.log(
    pool,
    await connect(pool, { log: silent, timeoutMs: 5_000 })
      .work()
      .catch((error) => error.code),
  );
}
process.exit();
