// RSPLIB's registrar never has a sick or drained server, whether it is the server's home or a peer of it
// timeout: 300
import { deepEqual } from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import { killPrograms } from '../support/program.ts';
import { addAddress, RsplibProgram } from '../support/rsplib.ts';
import { ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const host = '10.1.1.1';
const [theirs, ours] = [`sctp://${host}:3863`, `sctp://${host}:3864`];
const common = { transport: 'sctp-kernel', timeoutMs: 60_000 } as const;
const elements: PoolElement[] = [];
let registrar: Registrar;
let user: PoolUser;
let isHealthy = true;

before(async () => {
  addAddress(host);
  const at = [`-asap=${host}:3863`, `-enrp=${host}:9901`];
  const rsplib = new RsplibProgram(ourPlace, 'rspregistrar', '-enrpannounce=off', '-loglevel=4', ...at);
  await until(() => rsplib.output.includes('The registrar is ready'));
  const { transport } = common;
  const peers = [`sctp://${host}:9901`];
  registrar = await Registrar.start({ transport, asap: ours, enrp: `sctp://${host}:9902`, peers });
  user = new PoolUser({ transport, registrars: [theirs], items: 100 });
});

after(async () => {
  await Promise.all([user.close(), ...elements.map((element) => element.abort())]);
  await registrar.stop();
  killPrograms();
});

async function untilSelected(expected: readonly number[]): Promise<void> {
  await until(async () => {
    const selected = await user.resolve('Pool', { timeoutMs: common.timeoutMs }).catch(() => []);
    console.log(selected.map(({ elementId }) => elementId));
    return String(selected.map(({ elementId }) => elementId).sort()) === String(expected);
  });
}

it('sick and drained servers leave its table, and one that recovers is back', async () => {
  const healthy = (): boolean => isHealthy;
  const drained = { allowDrain: true, startDrained: true };
  for (const [home, options] of [
    [ours, {}],
    [ours, { healthy }],
    [theirs, { healthy }],
    [ours, drained],
    [theirs, drained],
  ] as const) {
    const place = {
      pool: 'Pool',
      registrars: [home],
      listen: `sctp://${host}:0`,
      commits: false,
      serve: () => undefined,
    };
    const elementId = elements.length + 1;
    elements.push(await PoolElement.register({ ...common, ...place, ...options, elementId }));
  }
  await untilSelected([1, 2, 3]);
  isHealthy = false;
  await untilSelected([1]);
  const own = registrar.servers.filter(({ homeRegistrarId }) => homeRegistrarId === registrar.id);
  deepEqual(
    own.map(({ state }) => state),
    ['serving', 'sick', 'drained'],
  );
  isHealthy = true;
  await untilSelected([1, 2, 3]);
});
