// Makes runs: in a thread, or as a program on a machine of a pool (`node simulation-worker.js --batch < tasks.json`).
import { Console } from 'node:console';
import { hostname } from 'node:os';
import { text } from 'node:stream/consumers';
import { isMainThread, parentPort } from 'node:worker_threads';
import { loadPolicyModule } from '@rserpool/services/calcapp';
import { fromJson, toJson } from './campaign/task.ts';
import type { Outcome, Task } from './campaign/task.ts';
import { RequestLog } from './request-log.ts';
import { isPolicyFile } from './scenario.ts';
import { simulateInto } from './simulation.ts';

// What a custom policy prints must not get among the results.
globalThis.console = new Console(process.stderr);

async function run({ scenario, seed, logsRequests = false }: Task): Promise<Outcome> {
  const loaded = isPolicyFile(scenario.policy) ? { policy: await loadPolicyModule(scenario.policy) } : {};
  const startMs = performance.now();
  const log = logsRequests ? new RequestLog() : undefined;
  const results = simulateInto(log, { ...scenario, ...loaded }, seed);
  return {
    results,
    host: hostname(),
    tookMs: Math.round(performance.now() - startMs),
    ...(log && { requests: log.pack() }),
  };
}

parentPort?.on('message', (task: Task) => {
  run(task).then(
    (outcome) => parentPort?.postMessage(outcome),
    // Thrown outside a promise, it reaches the main thread whatever `--unhandled-rejections` says.
    (error: unknown) =>
      setImmediate(() => {
        throw error;
      }),
  );
});

if (isMainThread && process.argv[2] === '--batch') {
  const outcomes: Outcome[] = [];
  for (const task of fromJson(await text(process.stdin)) as Task[]) outcomes.push(await run(task)); // see batches.ts
  process.stdout.write(`\n${toJson(outcomes)}\n`);
}
