// The recipe of docs/rserpool/rsplib.md: a pool moves from RSPLIB to us while its pingpongclient runs, and no reply number is skipped or repeated
// timeout: 400
import { deepEqual, equal } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, it } from 'node:test';
import { pingPongPool, servePingPong } from '@rserpool/services';
import { PoolUser, Registrar } from 'rserpool';
import type { PoolElement } from 'rserpool';
import { killPrograms } from '../support/program.ts';
import type { Program } from '../support/program.ts';
import { addAddress, RsplibProgram } from '../support/rsplib.ts';
import { ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const host = '10.1.1.1';
const old = { asap: `${host}:3863`, enrp: `${host}:9901` };
const added = { asap: `${host}:3864`, enrp: `${host}:9902` };
const transport = 'sctp-kernel';
let oldRegistrar: Program;
let oldElement: Program;
let client: Program;
let element: PoolElement;

after(killPrograms);

function serve(elementId: number): Promise<PoolElement> {
  return servePingPong({ transport, registrars: [added.asap], elementId, listen: `${host}:0` });
}

async function untilListed({ asap }: typeof old, elementIds: readonly number[]): Promise<void> {
  const user = new PoolUser({ transport, registrars: [asap] });
  await until(async () => {
    const elements = await user.resolve(pingPongPool).catch(() => []);
    return String(elements.map(({ elementId }) => elementId).sort()) === String(elementIds);
  });
  await user.close();
}

function replyNumbers(): number[] {
  return [...client.output.matchAll(/\(reply #(\d+)\)/g)].map(([, number]) => Number(number));
}

async function untilMoreReplies(): Promise<void> {
  const { length } = replyNumbers();
  await until(() => replyNumbers().length >= length + 5);
}

it('at first, everything is RSPLIB', async () => {
  addAddress(host);
  const addresses = [`-asap=${old.asap}`, `-enrp=${old.enrp}`];
  oldRegistrar = new RsplibProgram(ourPlace, 'rspregistrar', ...addresses, '-enrpannounce=off');
  await until(() => readFileSync('/proc/net/sctp/eps', 'utf8').includes(' 3863 '));
  oldElement = new RsplibProgram(
    ourPlace,
    'rspserver',
    '-pingpong',
    '-identifier=1',
    `-registrar=${old.asap}`,
  );
  await untilListed(old, [1]);
  client = new RsplibProgram(ourPlace, 'pingpongclient', `-registrar=${old.asap}`, '-interval=500');
  await untilMoreReplies();
});

it('1. our registrar joins, and learns the pool', async () => {
  await Registrar.start({ transport, ...added, peers: [old.enrp] });
  await untilListed(added, [1]);
});

it('2. our element joins, theirs stops, and the session moves', async () => {
  element = await serve(2);
  await untilListed(old, [1, 2]);
  oldElement.stop('SIGINT');
  await until(() => element.sessions.size === 1);
  await untilMoreReplies();
});

it('3. their registrar stops, and one of ours takes its addresses', async () => {
  oldRegistrar.stop('SIGINT');
  await until(() => oldRegistrar.hasEnded);
  await Registrar.start({ transport, ...old, peers: [added.enrp] });
  await untilListed(old, [2]);
});

it('the client, which knows only that address, finds another element through our registrar', async () => {
  const next = await serve(3);
  await untilListed(old, [2, 3]);
  await element.drain();
  await until(() => next.sessions.size === 1);
  await untilMoreReplies();
  equal(client.hasEnded, false);
  const numbers = replyNumbers();
  deepEqual(
    numbers,
    numbers.map((_, index) => index + 1),
  );
  await next.abort();
});
