// Echo, discard, daytime, chargen and CalcApp over kernel SCTP, in both directions; jobs move between the implementations by cookies
// timeout: 400
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { runCalcAppUser, serveCalcApp } from '@rserpool/services';
import { serveCharGen, serveDaytime, serveDiscard, serveEcho } from '@rserpool/services';
import { decodeCalcAppCookie } from '@rserpool/wire';
import { PoolUser } from 'rserpool';
import { killPrograms, Program, rserpool } from '../support/program.ts';
import { addAddress, RsplibProgram } from '../support/rsplib.ts';
import { ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const host = '10.1.1.1';
const ours = { registrars: [`sctp://${host}`], transport: 'sctp-kernel' } as const;
const ourFlags = ['--transport', 'sctp-kernel', '--registrar', host];
const ourPool = 'OurPool';
const daytime = /[A-Z][a-z]+day, \d\d-[A-Z][a-z]+-\d{4} \d\d:\d\d:\d\d\.\d{6}/;
let user: PoolUser;

function theirs(program: string, ...options: string[]): RsplibProgram {
  return new RsplibProgram(ourPlace, program, `-registrar=${host}:3863`, ...options);
}

/** Waits until the pool has exactly this many elements. */
function untilListed(pool: string, count: number): Promise<void> {
  return until(async () => (await user.resolve(pool).catch(() => [])).length === count);
}

before(async () => {
  addAddress(host);
  const addresses = [`-asap=${host}:3863`, `-enrp=${host}:9901`];
  new RsplibProgram(ourPlace, 'rspregistrar', ...addresses, '-enrpannounce=off');
  await until(() => readFileSync('/proc/net/sctp/eps', 'utf8').includes(' 3863 '));
  user = new PoolUser(ours);
});
after(async () => {
  await user.close();
  killPrograms();
});

for (const [name, serve, answer] of [
  ['echo', serveEcho, /> hello/],
  ['daytime', serveDaytime, new RegExp(`> ${daytime.source}[^]*FAILOVER #1`)],
  ['chargen', serveCharGen, / !"#\$%&'\(\)\*\+,-\.\/0123456789.*xyz/],
] as const)
  it(`rspterminal gets the answer of our ${name} element`, async () => {
    const pool = `${ourPool}-${name}`;
    const element = await serve({ ...ours, pool, listen: `sctp://${host}:0` });
    const terminal = theirs('rspterminal', `-poolhandle=${pool}`);
    terminal.type('hello\n');
    await until(() => answer.test(terminal.output));
    terminal.stop('SIGKILL');
    await element.abort();
  });

it('rspterminal has a session with our discard element, and gets no answer', async () => {
  const element = await serveDiscard({ ...ours, pool: ourPool, listen: `sctp://${host}:0` });
  const ends: string[] = [];
  element.on('session', (session) => session.on('end', (reason) => ends.push(reason)));
  const terminal = theirs('rspterminal', `-poolhandle=${ourPool}`);
  await until(() => element.sessions.size === 1);
  terminal.type('hello\n');
  terminal.endInput();
  await until(() => terminal.output.includes('Terminated') && ends.length > 0);
  deepEqual(ends, ['closed']);
  equal(/from PE|FAILOVER/.test(terminal.output), false);
  await element.abort();
});

it("our user gets the time from RSPLIB's daytime element", async () => {
  theirs('rspserver', '-daytime');
  await untilListed('DaytimePool', 1);
  const session = await user.openSession('DaytimePool', { commits: false });
  const { value } = await session[Symbol.asyncIterator]().next();
  session.abort();
  match(value?.text() ?? '', new RegExp(`^${daytime.source}\n$`));
});

it("RSPLIB's discard element reads what our user sends", async () => {
  const element = theirs('rspserver', '-discard');
  await untilListed('DiscardPool', 1);
  const session = await user.openSession('DiscardPool', { commits: false });
  await session.send('hello');
  await session.close();
  element.stop('SIGINT'); // so that it flushes its output
  await until(() => element.output.includes('Discard 5 bytes'));
});

it("RSPLIB's chargen element does not start", async () => {
  const element = theirs('rspserver', '-chargen');
  await until(() => element.hasEnded && element.output.includes('Unknown Character Generator parameter'));
});

/** Has a job done beside the long ones. They get as much of the processor meanwhile, so each has several cookies afterwards. */
async function shortJob(): Promise<readonly number[]> {
  let elementIds: readonly number[] = [];
  await runCalcAppUser({
    user,
    arrivals: [{ atMs: 0, calculations: 1e6 }],
    keepAliveMs: 60_000,
    onCompleted: (job) => (elementIds = job.elementIds),
  });
  return elementIds;
}

it('the jobs of calcappclient and rserpool calcapp move from our element to theirs and back, and keep their progress', async () => {
  const first = new Program(
    rserpool(
      'serve',
      'calcapp',
      ...ourFlags,
      '--id',
      '1',
      '--cookie-calculations',
      '300000',
      '--log-level',
      'debug',
    ),
  );
  await untilListed('CalcAppPool', 1);
  // Only the last element is fast enough to finish these.
  const long = ['--count', '1', '--size', '1e13', '--constant', '--keep-alive', '60s', '--deadline', '5m'];
  const ourUser = new Program(rserpool('calcapp', ...ourFlags, ...long, '--json'));
  await until(() => first.output.includes('"sessions":1'));
  const theirUser = theirs(
    'calcappclient',
    '-jobsize=1e13',
    '-jobinterval=1',
    '-keepalivetimeoutinterval=60000',
  );
  await until(() => theirUser.output.includes('Job #1 accepted'));
  deepEqual(await shortJob(), [1]);

  const patient = '-capkeepalivetimeoutinterval=60000';
  const second = theirs(
    'rspserver',
    '-calcapp',
    '-identifier=2',
    '-capcookiemaxcalculations=300000',
    patient,
  );
  await untilListed('CalcAppPool', 2);
  first.stop('SIGKILL');
  const resumed = (): RegExpExecArray[] => [
    ...second.output.matchAll(/of size (\S+), completed (\S+) accepted from cookie echo/g),
  ];
  await until(() => resumed().length === 2);
  const atSecond = resumed().map(([, size, completed]) => ({
    size: Number(size),
    completed: Number(completed),
  }));
  for (const { completed } of atSecond) ok(completed >= 300_000, `their element began at ${completed}`);
  await untilListed('CalcAppPool', 1);
  deepEqual(await shortJob(), [2]);

  const third = await serveCalcApp({
    ...ours,
    elementId: 3,
    listen: `sctp://${host}:0`,
    calculationsPerSecond: 1e14,
    calculationsPerCookie: Infinity,
  });
  const cookies: Uint8Array[] = [];
  third.on('session', (session) => session.on('state', (state) => cookies.push(state)));
  second.stop('SIGKILL');
  await until(() => theirUser.output.includes('Job #1 completed') && ourUser.output.includes('"summary"'));
  theirUser.stop('SIGKILL');
  equal(cookies.length, 2);
  for (const cookie of cookies) {
    const decoded = decodeCalcAppCookie(cookie);
    ok(decoded.ok);
    const { jobSize, completed } = decoded.message;
    // RSPLIB prints six digits.
    const earlier = atSecond.find(({ size }) => Math.abs(size / Number(jobSize) - 1) < 1e-5);
    ok(completed > (earlier?.completed ?? Infinity) + 200_000, `our element began at ${completed}`);
  }
  match(ourUser.output, /"elementIds":\[1,2,3\]/);
  equal(theirUser.output.match(/Request for job #1 /g)?.length, 1);
  await third.abort();
});
