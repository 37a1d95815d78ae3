import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, expect, test } from 'vitest';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';

const root = mkdtempSync(join(tmpdir(), 'rserpool-film-'));
afterAll(() => rmSync(root, { recursive: true }));
afterAll(endAll);

const frameCount = 18;
const frames = Array.from({ length: frameCount }, (_, index) => String(index + 1).padStart(2, '0'));
const scene = `
camera { location <0, 2, -5> look_at 0 } light_source { <4, 8, -6> 1 } plane { y, -1 pigment { checker rgb 0 rgb 1 } }
sphere { <sin(2*pi*clock), 0, 0>, 1 pigment { rgb <1, 0.4, 0> } finish { reflection 0.3 } }`;

/** A film frame by frame: with POV-Ray, or with ffmpeg where that is missing. POV-Ray writes the date into PNG, but not into BMP. */
const [command, file] =
  spawnSync('povray', ['--version']).error === undefined
    ? [`povray +Iscene.pov +Oframe.bmp +FB +W160 +H100 -D +KFI1 +KFF${frameCount} +SF{} +EF{}`, 'frame{}.bmp']
    : ['ffmpeg -v error -f lavfi -i color=0x{}0000:size=160x100 -frames:v 1 frame{}.bmp', 'frame{}.bmp'];

test.skipIf(lacks(whyNoNetworks()))('a job goes on while the network is gone', async () => {
  const lan = new Lan();
  try {
    const [cluster, laptop] = [lan.machine(1), lan.machine(2)];
    const key = join(root, 'key');
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
    const registrar = ['--registrar', cluster.address];
    await cluster.run('registrar', '--asap', cluster.address, '--json').event('ready');
    const element = cluster.run('serve', 'scripting', ...registrar, '--allow', `${key}.pub`, '--json');
    await element.event('ready');
    const begun = join(root, 'begun-once');
    const job = ['echo x >>{}; sleep 7; cat {}', ':::', begun];
    const client = laptop.run('run', ...registrar, '--sign', key, '--keep', '1', '--json', ...job);
    await client.event('started');
    laptop.plug('down');
    await sleep(8_000); // the job ends meanwhile
    laptop.plug('up');
    expect(await client.event('done')).toMatchObject({ outcome: 'succeeded', stdout: 'x\n' });
    expect((await client.end()).code).toBe(0);
  } finally {
    await lan.close();
  }
});

test('a film is finished, although its elements die all the time and its client twice', async () => {
  const [alone, pooled] = [join(root, 'alone'), join(root, 'pooled')];
  for (const folder of [alone, pooled]) {
    mkdirSync(folder);
    writeFileSync(join(folder, 'scene.pov'), scene);
  }
  for (const frame of frames)
    execFileSync('sh', ['-c', command.replaceAll('{}', frame)], { cwd: alone, stdio: 'ignore' });

  const { asap } = await startRegistrar();
  const startElement = () =>
    new CliProcess(['serve', 'scripting', '--registrar', asap, '--jobs', '1', '--json']);
  const elements = Array.from({ length: 4 }, startElement);
  await Promise.all(elements.map((element) => element.event('ready')));
  const begun = join(root, 'begun');
  const startClient = () =>
    new CliProcess(
      ['run', '--registrar', asap, '--joblog', 'log', '--basefile', 'scene.pov', '--return', file].concat(
        [`echo {} >>${begun}; ${command}`, ':::'],
        frames,
      ),
      { within: ['env', '-C', pooled] },
    );
  const done = () => readdirSync(pooled).filter((name) => name.endsWith('.bmp')).length;

  let client = startClient();
  let [killedElements, killedClients] = [0, 0];
  // Progress decides who dies when, so that a slow machine only takes longer.
  for (let wanted = 4; wanted < frameCount; wanted += 4) {
    while (done() < wanted) await sleep(20);
    const index = killedElements++ % elements.length;
    elements[index]?.kill('SIGKILL');
    elements[index] = startElement();
    if (wanted % 8 !== 0) continue;
    client.kill('SIGKILL');
    killedClients++;
    client = startClient();
  }
  expect(await client.end()).toMatchObject({ code: 0 });
  expect(killedClients).toBe(2);

  expect(readdirSync(pooled).sort()).toEqual([...readdirSync(alone), 'log', '.log.sent'].sort());
  for (const name of readdirSync(alone))
    expect(readFileSync(join(pooled, name)).equals(readFileSync(join(alone, name)))).toBe(true);
  // An element has one job. What was accepted may miss in the log if the client was killed in between.
  const again = readFileSync(begun, 'utf8').trim().split('\n').length - frameCount;
  expect(again).toBeLessThanOrEqual(killedElements + killedClients * elements.length);
});
