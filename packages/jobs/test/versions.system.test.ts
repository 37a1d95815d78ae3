// Clients and machines of 1.0.0 work with this tree. Peers with a lower version of the job format are rejected, with the cause.
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { PoolElement, PoolUser } from 'rserpool';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { Conversation, elementMessage, userMessage } from '../src/conversation.ts';
import { element, newPool, registrars, run, useJobPool } from './job-pool.ts';

const root = useJobPool();
afterAll(endAll);
const isSkipped = lacks(missingLinux('/proc'));
const released = isSkipped ? '' : (await builtRelease(lastRelease)).command;

describe.skipIf(isSkipped)('beside 1.0.0', () => {
  const optionsFor = (pool: string): readonly string[] => ['--registrar', ...registrars(), '--pool', pool];

  test.each([
    ['client', { program: released }, {}],
    ['machine', {}, { program: released }],
  ])('as the %s, files travel, and the other release continues the log', async (_, client, machine) => {
    const [pool, folder] = [newPool(), mkdtempSync(join(root, 'mixed-'))];
    await new CliProcess(['serve', 'scripting', ...optionsFor(pool), '--json'], machine).event('ready');
    writeFileSync(join(folder, 'model'), 'x');
    const files = ['--joblog', 'log', '--basefile', 'model', '--return', '{}*'];
    const line = ['run', ...optionsFor(pool), ...files, '-k', 'cp model {}.out; echo {}', ':::', 'a', 'b'];
    const within = ['env', '--chdir', folder];
    expect(await new CliProcess(line, { ...client, within }).end()).toMatchObject({
      code: 0,
      stdout: 'a\nb',
    });
    expect(readFileSync(join(folder, 'b.out'), 'utf8')).toBe('x');
    const continued = await new CliProcess([...line, 'c'], { ...machine, within }).end();
    expect(continued).toMatchObject({ code: 0, stdout: 'c' });
  });

  const nested = [
    '--return',
    'out/**/*.txt',
    'mkdir -p out/a/b; touch out/{}.txt out/a/{}.txt out/a/b/{}.txt',
    ':::',
    'x',
  ];

  test.each([
    ['the client', { program: released }, {}],
    ['the machine', {}, { program: released }],
    ['neither', {}, {}],
  ])('a job with ** returns the files of all folders, if %s runs it', async (_, client, machine) => {
    const [pool, folder] = [newPool(), mkdtempSync(join(root, 'nested-'))];
    await new CliProcess(['serve', 'scripting', ...optionsFor(pool), '--json'], machine).event('ready');
    const running = new CliProcess(['run', ...optionsFor(pool), ...nested], {
      ...client,
      within: ['env', '--chdir', folder],
    });
    expect(await running.end()).toMatchObject({ code: 0 });
    const returned = readdirSync(join(folder, 'out'), { recursive: true, encoding: 'utf8' });
    expect(returned.sort()).toEqual(['a', 'a/b', 'a/b/x.txt', 'a/x.txt', 'x.txt']);
  });
});

describe.skipIf(isSkipped).each([2, 3])('job format %i', (version) => {
  const cause = `uses version ${version} of the job format instead of 4; upgrade its rserpool`;

  test('of a client is rejected, and both sides learn why', async () => {
    const [pool, logged] = [newPool(), new Array<unknown>()];
    await element(pool, { log: (_, event, fields) => event === 'job refused' && logged.push(fields) });
    const user = new PoolUser({ registrars: registrars() });
    onTestFinished(() => user.close());
    const conversation = new Conversation(
      await user.openSession(pool, { commits: false, resend: false }),
      elementMessage,
    );
    expect(await conversation.receive()).toMatchObject({ message: { type: 'not-ready' } });
    await conversation.sendControl({ type: 'claim', version, run: 'a', slots: 1 });
    const text = `the client ${cause}`;
    expect(await conversation.receive()).toMatchObject({ message: { type: 'refused', reason: text } });
    expect(logged).toMatchObject([{ text }]);
  });

  test('of a machine gets no job', async () => {
    const pool = newPool();
    const machine = await PoolElement.register({
      ...{ pool, registrars: registrars(), policy: { name: 'round-robin' } },
      commits: false,
      serve: async (session) => {
        const greeting = { type: 'ready', info: 'node1 (rserpool)' } as const;
        await new Conversation(session, userMessage).sendRsplib(greeting, version);
        await new Promise((resolve) => session.once('end', resolve));
      },
    });
    onTestFinished(() => machine.abort());
    const stop = new AbortController();
    const running = run(pool, 'true', ['a'], { tell: (text) => stop.abort(text), signal: stop.signal });
    await expect(running).rejects.toMatchObject({ cause: `node1 refuses the jobs: it ${cause}` });
  });
});

test.skipIf(isSkipped)('a client that sends no claim in time is sent away', async () => {
  const pool = newPool();
  await element(pool);
  const user = new PoolUser({ registrars: registrars() });
  onTestFinished(() => user.close());
  const session = await user.openSession(pool, { commits: false, resend: false });
  const ended = new Promise((resolve) => session.once('disconnect', resolve));
  const conversation = new Conversation(session, elementMessage);
  await conversation.receive();
  expect(await ended).toMatchObject({ reason: 'rejected' });
});
