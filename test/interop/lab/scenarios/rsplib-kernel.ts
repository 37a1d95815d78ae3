// RSPLIB with ours over kernel SCTP: our users use its registrar and its elements, and its users use our elements: echo, ping-pong, fractal
// timeout: 300
import { deepEqual, equal } from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { computeFractal, fractalPool, mandelbrotSet, serveFractal, servePingPong } from '@rserpool/services';
import { PoolUser } from 'rserpool';
import { killPrograms } from '../support/program.ts';
import { addAddress, RsplibProgram } from '../support/rsplib.ts';
import { ourPlace } from '../support/two-hosts.ts';
import { until } from '../support/until.ts';

const host = '10.1.1.1';
const registrar = `sctp://${host}:3863`;
const ours = {
  registrars: [registrar],
  transport: 'sctp-kernel',
  log: (level: string, event: string, fields?: object): void =>
    console.log('ours', level, event, fields ?? ''),
} as const;

/** Handles the error of a pool that is unknown until its element has registered. */
function isUnknown(error: unknown): false {
  console.log('not yet:', error instanceof Error ? error.message : error);
  return false;
}

before(async () => {
  addAddress(host);
  new RsplibProgram(
    ourPlace,
    'rspregistrar',
    `-asap=${host}:3863`,
    `-enrp=${host}:9901`,
    '-enrpannounce=off',
  );
  await until(() => readFileSync('/proc/net/sctp/eps', 'utf8').includes(' 3863 '));
  for (const service of ['-echo', '-fractal'])
    new RsplibProgram(ourPlace, 'rspserver', service, `-registrar=${host}:3863`);
});
after(killPrograms);

it("our pool user resolves a pool handle with rspregistrar, and gets an echo from RSPLIB's element", async () => {
  const user = new PoolUser(ours);
  await until(() => user.resolve('EchoPool').then((elements) => elements.length > 0, isUnknown));
  const session = await user.openSession('EchoPool', { commits: false });
  equal((await session.request('hello over kernel SCTP')).text(), 'hello over kernel SCTP');
  await session.close();
  await user.close();
});

it("RSPLIB's pingpongclient finds our element through rspregistrar, and gets its pongs", async () => {
  const element = await servePingPong({ ...ours, listen: `sctp://${host}:0` });
  const client = new RsplibProgram(ourPlace, 'pingpongclient', `-registrar=${host}:3863`, '-interval=200');
  await until(() => /Ack #\d+/.test(client.output));
  client.stop('SIGINT');
  await element.deregister();
});

const small = { ...mandelbrotSet, width: 64, height: 64, maxIterations: 50 };

it("our pool user gets a whole picture from RSPLIB's element", async () => {
  const user = new PoolUser(ours);
  await until(() => user.resolve(fractalPool).then((elements) => elements.length > 0, isUnknown));
  const picture = await computeFractal(user, small);
  equal(picture.missingPoints, 0);
  await user.close();
});

it("RSPLIB's fractalpooluser gets a whole picture from our element", async () => {
  const pool = 'OurFractalPool';
  mkdirSync('pictures');
  writeFileSync('pictures/small.fsf', parameterFile);
  const element = await serveFractal({ ...ours, pool, listen: `sctp://${host}:0` });
  const ends: string[] = [];
  element.on('session', (session) => {
    session.on('state', () => ends.push('failover: it did not get what it expected'));
    session.on('end', (reason) => ends.push(reason));
  });
  process.env['QT_QPA_PLATFORM'] = 'offscreen';
  const { width, height } = small;
  new RsplibProgram(
    ourPlace,
    'fractalpooluser',
    `-registrar=${host}:3863`,
    `-poolhandle=${pool}`,
    '-configdir=pictures',
    `-width=${width}`,
    `-height=${height}`,
  );
  // It closes a session when the picture is complete, and then asks for the next one.
  await until(() => ends.length >= 2);
  deepEqual(ends.slice(0, 2), ['closed', 'closed']);
  await element.deregister();
});

/** What fractalpooluser reads: the whole set. */
const parameterFile = `<!DOCTYPE XMLFractalSave>
<FractalV1>
 <Algorithm>
  <AlgorithmName>Mandelbrot</AlgorithmName>
  <C1Real>${small.c1Real}</C1Real>
  <C1Imag>${small.c1Imaginary}</C1Imag>
  <C2Real>${small.c2Real}</C2Real>
  <C2Imag>${small.c2Imaginary}</C2Imag>
  <Useroptions>
   <MaxIterations>${small.maxIterations}</MaxIterations>
   <N>${small.n}</N>
  </Useroptions>
 </Algorithm>
 <ColorScheme>
  <ColorSchemeName>SimpleHSV</ColorSchemeName>
 </ColorScheme>
 <Resolution>${small.width}*${small.height}</Resolution>
</FractalV1>
`;
