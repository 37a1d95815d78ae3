// Makes runs: in a thread, or as a program on a machine of a pool (`node simulation-worker.js --batch STALL_TIMEOUT_MS < tasks.json`).
import { createHook } from 'node:async_hooks';
import { Console } from 'node:console';
import { hostname } from 'node:os';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isMainThread, parentPort, workerData } from 'node:worker_threads';
import { loadPolicyModule } from '@rserpool/services/calcapp';
import { failureOf } from './campaign/failure.ts';
import { fromJson, toJson } from './campaign/task.ts';
import type { Failure, Outcome, Task } from './campaign/task.ts';
import { RequestLog } from './request-log.ts';
import { isPolicyFile, scenarioOf } from './scenario.ts';
import { simulateInto } from './simulation.ts';
import { inThreads } from './worker-threads.ts';
import { sizesIn } from './workload/replay.ts';
import { recordingOf } from './workload/workload.ts';

// What a custom policy prints must not get among the results.
globalThis.console = new Console(process.stderr);

/** A run never yields, so a policy that waits for such a timer behaves otherwise than in a real pool. */
let hasRealTimer = false;
const timerHook = createHook({
  init(_id, type) {
    hasRealTimer ||= type === 'Timeout';
  },
});

async function run({ scenario, seed, logsRequests = false }: Task): Promise<Outcome> {
  if (isPolicyFile(scenario.policy)) timerHook.enable(); // this thread makes no other run
  const loaded = isPolicyFile(scenario.policy) ? { policy: await loadPolicyModule(scenario.policy) } : {};
  const steps = workerData as Int32Array; // see simulation-thread.ts
  if (scenario.workload !== undefined) {
    Atomics.store(steps, 0, -1);
    sizesIn(scenarioOf(scenario), recordingOf(scenario.workload));
    Atomics.store(steps, 0, 0);
  }
  const startMs = performance.now();
  const log = logsRequests ? new RequestLog() : undefined;
  const countStep = (): number => Atomics.add(steps, 0, 1);
  const results = simulateInto(log, { ...scenario, ...loaded }, seed, countStep);
  return {
    results,
    host: hostname(),
    tookMs: Math.round(performance.now() - startMs),
    ...(log && { requests: log.pack() }),
    ...(hasRealTimer && { hasRealTimer }),
  };
}

/** Of a promise that a policy has left behind. It is noticed only after the run. */
let rejection: Failure | undefined;

async function answer(task: Task): Promise<void> {
  const ending = await run(task).catch(failureOf);
  // What the policy has printed would be lost with the thread.
  do await nextTurn();
  while (process.stderr.writableLength > 0);
  parentPort?.postMessage(rejection ?? ending);
}

if (!isMainThread) {
  process.on('unhandledRejection', (reason) => (rejection ??= failureOf(reason)));
  parentPort?.on('message', (task: Task) => void answer(task));
} else if (process.argv[2] === '--batch') {
  const tasks = fromJson(await text(process.stdin)) as Task[]; // see batches.ts
  const endings: (Outcome | Failure)[] = [];
  const runner = inThreads(1, { stallTimeoutMs: Number(process.argv[3] ?? Infinity) });
  await runner(tasks, (index, ending) => (endings[index] = ending), undefined);
  process.stdout.write(`\n${toJson(endings)}\n`);
}
