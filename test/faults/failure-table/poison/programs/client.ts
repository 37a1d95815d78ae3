// Two clients of one kind: a culprit and a bystander. Each line of input names a request, whose outcome is printed as an event of that name.
import { request } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { PoolUser } from 'rserpool';
import { poisonClients } from '../../../../../packages/testkit/src/failure-table/poison-table.ts';
import type {
  PoisonClient,
  PoisonClientName,
} from '../../../../../packages/testkit/src/failure-table/poison-table.ts';
import { browserCaller, busyCaller, jsonCaller, nodeCaller, tryTwice } from './callers.ts';
import { dial } from './phone.ts';
import { limit, log } from './requester.ts';
import type { Requester } from './requester.ts';
import { frontPort, host, patienceMs, poison, pool, served } from './setting.ts';
import type { Outcome } from './setting.ts';

function requesterOf(ask: (input: string) => Promise<string>): Requester {
  return { askHarmless: () => ask('harmless'), askPoison: () => ask(poison) };
}

/** Its sessions stay open, so that a later resend would cost a server. */
function sessionUser({ service }: PoisonClient): Requester {
  const user = new PoolUser({ log });
  return requesterOf(async (input) => {
    const session = await user.openSession(pool, { ...limit, commits: service === 'commits' });
    return (await session.request(input, { timeoutMs: patienceMs })).text();
  });
}

function httpUser(method: string): Requester {
  return requesterOf(
    (input) =>
      new Promise((resolve, reject) => {
        const outgoing = request({ host, port: frontPort, method, path: `/${input}` }, (response) =>
          resolve(
            text(response).then((body) => (response.statusCode === 200 ? body : String(response.statusCode))),
          ),
        );
        outgoing.on('error', reject).end(method === 'GET' ? undefined : 'body');
      }),
  );
}

async function jobUser(): Promise<Requester> {
  const { planJob, runJobs } = await import('@rserpool/jobs');
  const run = async (command: string): Promise<string> => {
    const job = planJob({ command, inputs: [], returns: [] }, { seq: 1, values: ['x'], names: [] });
    const { succeeded } = await runJobs([job], { pool, client: { log } });
    return succeeded === 1 ? served : 'job failed';
  };
  return {
    askHarmless: () => run('true {}'),
    askPoison: () => run('kill -USR2 $SERVER_PID; sleep 600 # {}'),
  };
}

const opens: Record<PoisonClientName, (client: PoisonClient) => Requester | Promise<Requester>> = {
  session: sessionUser,
  'session with commits': sessionUser,
  call: nodeCaller,
  'call with its default timeout': (client) => nodeCaller(client, {}),
  'call that a hook retries': (client) => nodeCaller(client, undefined, [tryTwice]),
  'call in a busy session': busyCaller,
  'stream without items': nodeCaller,
  'stream with items': nodeCaller,
  'live stream': nodeCaller,
  'call with steps': nodeCaller,
  'browser call': browserCaller,
  'browser stream with items': browserCaller,
  'browser live stream': browserCaller,
  'browser call with steps': browserCaller,
  'browser call with steps and two gateways': browserCaller,
  'JSON call': jsonCaller,
  'proxy GET': () => httpUser('GET'),
  'proxy PUT': () => httpUser('PUT'),
  'proxy POST': () => httpUser('POST'),
  SARA: () => requesterOf(dial),
  'SARA without ICMP': () => requesterOf(dial),
  run: jobUser,
};

function outcomeOf(thrown: unknown): Outcome {
  const {
    code = 'no code',
    message,
    serversLost,
  } = thrown as Error & { code?: string; serversLost?: unknown };
  return { result: code, message, serversLost };
}

const name = process.argv[2] as PoisonClientName;
/** A second argument replaces the client's usual service. */
const service = (process.argv[3] ?? poisonClients[name].service) as PoisonClient['service'];
const culprit = await opens[name]({ ...poisonClients[name], service });
const bystander = await opens[name]({ ...poisonClients[name], service });
for await (const event of createInterface({ input: process.stdin })) {
  const requester = event.startsWith('bystander') ? bystander : culprit;
  void (event === 'poison' ? requester.askPoison() : requester.askHarmless())
    .then((result): Outcome => ({ result }), outcomeOf)
    .then((outcome) => console.log(JSON.stringify({ event, ...outcome })));
}
