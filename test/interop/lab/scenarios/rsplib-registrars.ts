// Two registrars of RSPLIB and one of ours, without configured dialects: all three list the elements of both sides, and take over from each other
// timeout: 600
import { deepEqual, equal } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import { servePingPong } from '@rserpool/services';
import type { PoolElement } from 'rserpool';
import { Program, killPrograms, rserpool } from '../support/program.ts';
import { addAddress, RsplibProgram } from '../support/rsplib.ts';
import { ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const host = '10.1.1.1';
/** The ASAP and ENRP ports of the registrars by identifier. The third registrar is ours. */
const ports = new Map([
  [1, { asap: 3_863, enrp: 9_901 }],
  [2, { asap: 3_864, enrp: 9_902 }],
  [3, { asap: 3_865, enrp: 9_903 }],
]);
const registrars = new Map<number, Program>();
const elements: PoolElement[] = [];

function startRegistrar(id: number): void {
  const { asap = 0, enrp = 0 } = ports.get(id) ?? {};
  const at = { asap: `${host}:${asap}`, enrp: `${host}:${enrp}` };
  const peer = `${host}:${id === 1 ? 9_902 : 9_901}`;
  const options = [`-identifier=${id}`, `-asap=${at.asap}`, `-enrp=${at.enrp}`, `-peer=${peer}`];
  const ours = ['--transport', 'sctp-kernel', '--id', `${id}`, '--asap', at.asap, '--enrp', at.enrp];
  registrars.set(
    id,
    id === 3
      ? new Program(rserpool('registrar', '--json', ...ours, '--peer', peer))
      : new RsplibProgram(ourPlace, 'rspregistrar', '-enrpannounce=off', '-loglevel=4', ...options),
  );
}

/** Under emulation ours can take longer to start than a registration or a dump waits. */
function untilReady(id: number): Promise<void> {
  return until(() => /The registrar is ready|"event":"ready"/.test(registrars.get(id)?.output ?? ''));
}

interface Listed {
  readonly elementId: number;
  readonly home: number;
  readonly lifeMs: number;
}

/** Reads the elements of a registrar with RSPLIB's hsdump. */
async function hsdump(id: number): Promise<Listed[]> {
  const { stdout } = await run('hsdump', [`${host}:${ports.get(id)?.enrp}`, '-logcolor=off']);
  const [index = ''] = stdout.split('*-- Selection');
  const pattern = /idx:#\d+: \$([0-9a-f]+) flags=.*\n.* home=\$([0-9a-f]+) life=(\d+)ms/g;
  return [...index.matchAll(pattern)].map(([, elementId = '', home = '', lifeMs]) => ({
    elementId: parseInt(elementId, 16),
    home: parseInt(home, 16),
    lifeMs: Number(lifeMs),
  }));
}

/** Reads the elements of a registrar with `rserpool dump`. */
async function dump(id: number): Promise<Listed[]> {
  const address = `${host}:${ports.get(id)?.enrp}`;
  const [file, ...args] = rserpool('dump', '--transport', 'sctp-kernel', '--json', address);
  const { stdout } = await run(file, args);
  const { pools } = JSON.parse(stdout) as {
    pools: { elements: { elementId: number; homeRegistrarId: number; registrationLifeMs: number }[] }[];
  };
  return pools.flatMap(({ elements }) =>
    elements.map(({ elementId, homeRegistrarId, registrationLifeMs }) => ({
      elementId,
      home: homeRegistrarId,
      lifeMs: registrationLifeMs,
    })),
  );
}

/** Registers one of our elements. */
function serve(id: number, elementId: number): Promise<PoolElement> {
  return servePingPong({
    transport: 'sctp-kernel',
    registrars: [`sctp://${host}:${ports.get(id)?.asap}`],
    elementId,
    listen: `sctp://${host}:0`,
    log: (level, event, fields = {}) => console.log('element', elementId, level, event, fields),
  });
}

const run = promisify(execFile);
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * After a dump, RSPLIB's registrars consider the client a peer for 10 s. If a registrar died in that time, they would wait for the client to
 * acknowledge the takeover, and there would be none.
 */
const untilForgottenMs = 12_000;

/** Waits until all living registrars list all elements with living home registrars. */
async function allAgree(living: readonly number[]): Promise<void> {
  await until(async () => {
    const views: Listed[][] = [];
    for (const id of living) views.push(await hsdump(id), await dump(id));
    console.log(JSON.stringify(views));
    return views.every(
      (view) =>
        JSON.stringify(view) === JSON.stringify(views[0]) &&
        view.length === 6 &&
        view.every(({ home }) => living.includes(home)),
    );
  });
  await pause(untilForgottenMs);
}

before(async () => {
  addAddress(host);
  startRegistrar(1);
  startRegistrar(2);
  startRegistrar(3);
  for (const id of ports.keys()) await untilReady(id);
  for (const [id, { asap }] of ports) {
    const registrar = `${host}:${asap}`;
    const options = [`-registrar=${registrar}`, `-identifier=0x10${id}`, '-rereginterval=5000'];
    new RsplibProgram(ourPlace, 'rspserver', '-pingpong', ...options);
    elements.push(await serve(id, 0x200 + id));
  }
});
after(async () => {
  for (const element of elements) await element.abort();
  killPrograms();
});

it("RSPLIB's registrars list one of our elements even before its home has revealed its dialect by a keep-alive", async () => {
  const startedAtMs = performance.now();
  const newcomer = await serve(1, 0x300);
  const lists = async (id: number): Promise<boolean> =>
    (await hsdump(id)).some(({ elementId }) => elementId === 0x300);
  await until(async () => (await lists(2)) && (await lists(1)));
  console.log(`listed at both ${Math.round(performance.now() - startedAtMs)} ms after it was started`);
  equal(newcomer.state.homeRegistrarId, undefined);
  await newcomer.deregister();
});

it('hsdump and dump show the elements of both sides and their registration lives on all three registrars', async () => {
  await allAgree([1, 2, 3]);
  const lives = (await dump(3)).map(({ elementId, home, lifeMs }) => [elementId, home, lifeMs]);
  deepEqual(
    lives,
    [0x100, 0x200].flatMap((first) =>
      [1, 2, 3].map((id) => [first + id, id, first === 0x100 ? 15_000 : 300_000]),
    ),
  );
});

it('when our registrar dies, they take over', async () => {
  registrars.get(3)?.stop('SIGKILL');
  await pause(20_000);
  await allAgree([1, 2]);
});

it('our registrar comes back and learns everything, and takes over when one of theirs dies', async () => {
  startRegistrar(3);
  await untilReady(3);
  await allAgree([1, 2, 3]);
  registrars.get(1)?.stop('SIGKILL');
  await pause(20_000);
  await allAgree([2, 3]);
});

const known = [
  /HandleTableRequest from peer .* unknown/, // `dump` first asks without a presence, so that it does not become a peer of our registrars
  /Taking over peer|Takeover of peer .* completed/,
  /Sending TakeoverServer failed/, // this always happens with kernel SCTP
];

it("RSPLIB's registrars log no other warnings or errors", () => {
  const complaints = [1, 2]
    .flatMap((id) => registrars.get(id)?.output.match(/(Warning|ERROR|Error): .*/g) ?? [])
    .filter((line) => !known.some((pattern) => pattern.test(line)));
  deepEqual(complaints, []);
});
