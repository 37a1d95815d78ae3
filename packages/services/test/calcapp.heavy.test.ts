import { once } from 'node:events';
import { until } from '@rserpool/testkit/until';
import { VirtualClock, VirtualHost } from '@rserpool/virtual-network';
import type { PoolElement, ServedSession } from 'rserpool';
import { expect, test } from 'vitest';
import { RequestedJob, ServedJob, SharedProcessor } from '../src/calcapp/index.ts';
import { jobCookie, readJobCookie } from '../src/calcapp/job.ts';
import { runCalcAppUser, serveCalcApp, serveEcho } from '../src/index.ts';
import type { CompletedJob } from '../src/index.ts';
import { clientOf, newUser, started, startRegistrar } from './world.ts';

/** An element that does one calculation in a millisecond, for two jobs at most. */
function virtualElement(calculationsPerCookie: number) {
  const clock = new VirtualClock(1);
  const processor = new SharedProcessor(new VirtualHost(clock, 'element'), 1_000, () => undefined);
  const element = { processor, calculationsPerCookie, admits: () => processor.size < 2 };
  const said: string[] = [];
  const session = (): ServedJob =>
    new ServedJob(element, {
      send: (type, { jobId }) => said.push(`${clock.nowMs} ${type} ${jobId}`),
      saveState: (cookie) => said.push(`${clock.nowMs} cookie ${readJobCookie(cookie)?.completed}`),
      reject: () => said.push('full'),
    });
  return { clock, said, session };
}

test('jobs share the capacity equally, and a full element rejects', () => {
  const { clock, said, session } = virtualElement(Infinity);
  session().onMessage('request', { jobId: 1, calculations: 300 });
  clock.runFor(100);
  session().onMessage('request', { jobId: 2, calculations: 50 });
  session().onMessage('request', { jobId: 3, calculations: 50 });
  clock.runUntilIdle();
  expect(said).toEqual(['0 accept 1', '100 accept 2', 'full', '200 complete 2', '350 complete 1']);
});

test('a cookie alone continues a job; an unreadable one is answered', () => {
  const { clock, said, session } = virtualElement(200);
  session().onState(new Uint8Array(3));
  session().onState(jobCookie({ jobId: 7, calculations: 1_000 }, 700));
  clock.runUntilIdle();
  expect(said).toEqual(['0 abort 0', '0 accept 7', '200 cookie 900', '300 complete 7']);
});

test('a user sends no request after a cookie, answers keep-alives, and leaves a silent element', () => {
  const clock = new VirtualClock(1);
  const said: string[] = [];
  const job = { jobId: 1, calculations: 5 };
  const timeouts = { requestTimeoutMs: 10, keepAliveMs: 100, keepAliveTimeoutMs: 20 };
  const requested = new RequestedJob(new VirtualHost(clock, 'user'), job, timeouts, {
    send: (type) => said.push(`${clock.nowMs} ${type}`),
    failover: ({ unreachable }) => said.push(`${clock.nowMs} unreachable ${unreachable}`),
    onAccepted: () => said.push('accepted'),
    onCompleted: () => said.push('completed'),
  });
  requested.onConnected({ cookieEchoed: true });
  requested.onMessage('accept', job);
  requested.onMessage('keep-alive', job);
  requested.onMessage('complete', { ...job, jobId: 2 });
  clock.runUntilIdle();
  expect(said).toEqual(['accepted', '0 keep-alive-ack', '100 keep-alive', '120 unreachable true']);
});

test('on real sockets, the job of an element that leaves continues from its cookie', async () => {
  const registrar = await startRegistrar();
  const policy = { name: 'least-used', load: 0 } as const;
  const start = (elementId: number, calculationsPerSecond: number): Promise<PoolElement> =>
    started(serveCalcApp({ ...clientOf(registrar), elementId, policy, calculationsPerSecond }));
  const slow = await start(1, 1e6);
  const jobs: CompletedJob[] = [];
  const arrivals = [1e9, 5].map((calculations) => ({ atMs: 0, calculations }));
  const done = runCalcAppUser({ user: newUser(registrar), arrivals, onCompleted: (job) => jobs.push(job) });
  await until(() => 'load' in slow.state.policy && slow.state.policy.load > 0);
  const continued = once(await start(2, 1e12), 'session') as Promise<[ServedSession]>;
  await Promise.all([slow.drain(), done]);
  const [{ state = new Uint8Array() }] = await continued;
  expect(readJobCookie(state)?.completed).toBeGreaterThan(0);
  expect(jobs.map(({ elementIds }) => elementIds)).toEqual([[1, 2], [2]]);
  expect(jobs[1]?.queueingMs).toBeGreaterThanOrEqual(jobs[0]?.handlingMs ?? Infinity);
});

test('a user gives up on a pool of another service', async () => {
  const registrar = await startRegistrar();
  await started(serveEcho({ ...clientOf(registrar), pool: 'CalcAppPool' }));
  const arrivals = [{ atMs: 0, calculations: 1 }];
  await expect(
    runCalcAppUser({ user: newUser(registrar), arrivals, deadlineMs: 1_000, onCompleted: () => undefined }),
  ).rejects.toThrow('no server has accepted job 1 within 1000 ms');
});
