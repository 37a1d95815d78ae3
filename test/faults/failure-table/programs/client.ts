// Keeps using one pool. For each line of input, it reports who has answered the requests of one window.
import { get } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolAgent } from '@rserpool/gateway/agent';
import { planJob, runJobs } from '@rserpool/jobs';
import { Phone, SaraDispatcher } from '@rserpool/sara';
import { PoolUser } from 'rserpool';
import { connect } from 'rserpool/rpc';
import { slowMs, windowMs } from '../../../../packages/testkit/src/failure-table/judge.ts';
import { networkOf } from './pools.ts';

const [kind, host = ''] = process.argv.slice(2);
const sessionLifeMs = 3_000;
let requests: { server: string | null }[] = [];

function keepRequesting(perSecond: number, ask: () => Promise<string>): void {
  const request = async (): Promise<void> => {
    const entry: (typeof requests)[number] = { server: null };
    requests.push(entry);
    entry.server = await Promise.race([ask().catch(() => null), sleep(slowMs, null)]);
  };
  setInterval(() => void request(), 1_000 / perSecond);
}

if (kind === 'sessions' || kind === 'commits') {
  const user = new PoolUser(networkOf(kind));
  keepRequesting(6, async () => {
    const session = await user.openSession(kind, { commits: kind === 'commits', waitForPool: true });
    const reply = await session
      .request('?')
      .finally(() => setTimeout(() => void session.close(), sessionLifeMs));
    return reply.text();
  });
}

if (kind === 'calls') {
  const names = connect<{ who(): string }>('calls', networkOf('calls'));
  keepRequesting(20, () => names.who());
}

if (kind === 'gateway') {
  const agent = new PoolAgent({ ...networkOf('gateway'), pools: { 'web.pool': 'gateway' } });
  keepRequesting(
    6,
    () =>
      new Promise((resolve, reject) => {
        const options = { agent, signal: AbortSignal.timeout(10_000) };
        get('http://web.pool/', options, (response) => resolve(text(response))).on('error', reject);
      }),
  );
}

if (kind === 'sara') {
  const address = { host, port: 5060 };
  await new SaraDispatcher({ address, pool: 'sara', user: networkOf('sara'), admission: 'calls' }).start();
  const phone = new Phone(host, address);
  keepRequesting(20, async () => {
    const call = await phone.dial();
    void call.hangUp().then(() => call.close());
    return call.server;
  });
}

if (kind === 'run') {
  // A run fills every slot, so its requests are the jobs that end.
  const template = { command: 'sleep 2; echo $SERVER_NAME # {}', inputs: [], returns: [] };
  const jobs = Array.from({ length: 2_000 }, (_, index) =>
    planJob(template, { seq: index + 1, values: ['x'], names: [] }),
  );
  void runJobs(jobs, {
    pool: 'run',
    client: networkOf('run'),
    write: (to, data) => {
      const server = Buffer.from(data).toString().trim();
      if (to === 'stdout' && server !== '') requests.push({ server });
      return Promise.resolve();
    },
  });
}

while (requests.every(({ server }) => server === null)) await sleep(100);
console.log(JSON.stringify({ event: 'ready' }));
for await (const event of createInterface({ input: process.stdin })) {
  requests = [];
  await sleep(windowMs);
  const judged = [...requests];
  await sleep(slowMs);
  const answers = judged.map(({ server }) => server);
  console.log(JSON.stringify({ event, answers }));
}
