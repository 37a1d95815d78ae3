// RSPLIB with ours over our SCTP in UDP: our user uses its registrar and elements, and its pingpongclient fails over from our element to its own
// timeout: 240
import { deepEqual, equal, rejects } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, it } from 'node:test';
import { PingPongClient, servePingPong } from '@rserpool/services';
import { PoolUser } from 'rserpool';
import type { PoolElement } from 'rserpool';
import { Capture } from '../support/capture.ts';
import { killPrograms } from '../support/program.ts';
import { RsplibProgram } from '../support/rsplib.ts';
import { expectNoErrors } from '../support/steps.ts';
import { kernelPlace, createTwoHosts, ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const [host] = kernelPlace.addresses;
const [ourHost] = ourPlace.addresses;
const registrar = `-registrar=${host}:3863`;
const ours = {
  registrars: [`sctp://${host}:3863?udp=9899`],
  transport: 'sctp-udp',
  log: (level: string, event: string, fields: object = {}): void => console.log('ours', level, event, fields),
} as const;
let capture: Capture;
let user: PoolUser;
let element: PoolElement;
let client: RsplibProgram;

before(async () => {
  createTwoHosts();
  capture = await Capture.start(['link1']);
  const keepAlives = ['transmission', 'timeout'].map((what) => `-endpointkeepalive${what}interval=2000`);
  new RsplibProgram(
    kernelPlace,
    'rspregistrar',
    `-asap=${host}:3863`,
    `-enrp=${host}:9901`,
    '-enrpannounce=off',
    ...keepAlives,
  );
  await until(() => readInKernelPlace('/proc/net/sctp/eps').includes(' 3863 '));
  new RsplibProgram(kernelPlace, 'rspserver', '-echo', registrar, '-rereginterval=5000');
  user = new PoolUser(ours);
});
after(async () => {
  await user.close();
  killPrograms();
});

/** The reply numbers in the output of pingpongclient. */
function replyNumbers(): number[] {
  return [...client.output.matchAll(/\(reply #(\d+)\)/g)].map(([, number]) => Number(number));
}

function readInKernelPlace(file: string): string {
  return execFileSync('ip', ['netns', 'exec', 'kernel', 'cat', file], { encoding: 'utf8' });
}

function expectNoCommits(pool: string): Promise<void> {
  return rejects(user.openSession(pool, { commits: true }), {
    code: 'no-element',
    message: /has not agreed to 'commits'.*RSPLIB/,
  });
}

it("our pool user resolves a pool handle with rspregistrar, and gets an echo from RSPLIB's element", async () => {
  await until(async () => {
    const elements = await user.resolve('EchoPool').catch(() => []);
    return elements.length > 0;
  });
  const session = await user.openSession('EchoPool', { commits: false });
  equal((await session.request('hello over UDP')).text(), 'hello over UDP');
  await session.close();
});

it("a session with commits does not open at RSPLIB's echo element, and its error says why", () =>
  expectNoCommits('EchoPool'));

it("RSPLIB's pingpongclient finds our element through rspregistrar, and gets its pongs", async () => {
  element = await servePingPong({ ...ours, listen: `sctp://${ourHost}:0?udp=9899` });
  client = new RsplibProgram(kernelPlace, 'pingpongclient', registrar, '-interval=200');
  await until(() => replyNumbers().length >= 20);
});

it("when our element has gone, it fails over to RSPLIB's element, which continues counting from our cookie", async () => {
  new RsplibProgram(kernelPlace, 'rspserver', '-pingpong', registrar, '-rereginterval=5000');
  await until(async () => (await user.resolve('PingPongPool')).length === 2);
  await element.deregister();
  const { length } = replyNumbers();
  await until(() => replyNumbers().length >= length + 20);
  client.stop('SIGINT');
  const numbers = replyNumbers();
  deepEqual(
    numbers,
    numbers.map((_, index) => index + 1),
  );
});

it("our ping-pong client gets pongs from RSPLIB's element, which is now the only one", async () => {
  const { error, ...summary } = await new PingPongClient({ user, count: 10, intervalMs: 100 }).run();
  equal(error, undefined);
  const { sent, answered, replyNumberGaps, replyNumberRepeats } = summary;
  deepEqual([sent, answered, replyNumberGaps, replyNumberRepeats], [10, 10, 0, 0]);
});

it("nor does a session with commits open at RSPLIB's ping-pong element", () =>
  expectNoCommits('PingPongPool'));

it('tshark finds no error in our packets', () => expectNoErrors(capture, [ourHost]));
