// Clients and machines of 0.8.0 work with this tree. Peers with a lower version of the job format are rejected, with the cause.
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

describe.skipIf(isSkipped)('beside 0.8.0', () => {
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
    ['it', {}, { program: released }],
  ])('a job with ** is refused if %s runs 0.8.0', async (peer, client, machine) => {
    const pool = newPool();
    await new CliProcess(['serve', 'scripting', ...optionsFor(pool), '--json'], machine).event('ready');
    const within = ['env', '--chdir', mkdtempSync(join(root, 'mixed-'))];
    const running = new CliProcess(['run', ...optionsFor(pool), ...nested], { ...client, within });
    expect(await running.line('refuses', 'stderr')).toContain(
      `${peer} runs rserpool 0.8.0, where ** in --return misses`,
    );
  });

  test('without 0.8.0, that job returns the files of all folders', async () => {
    const [pool, folder] = [newPool(), mkdtempSync(join(root, 'nested-'))];
    await element(pool);
    const running = new CliProcess(['run', ...optionsFor(pool), ...nested], {
      within: ['env', '--chdir', folder],
    });
    expect(await running.end()).toMatchObject({ code: 0 });
    const returned = readdirSync(join(folder, 'out'), { recursive: true, encoding: 'utf8' });
    expect(returned.sort()).toEqual(['a', 'a/b', 'a/b/x.txt', 'a/x.txt', 'x.txt']);
  });

  test('a client with the switch for 0.1 hears that it is gone', async () => {
    const pool = newPool();
    await element(pool, { log: () => undefined });
    const line = ['run', ...optionsFor(pool), '--compatibility', '0.1', 'echo', ':::', 'a'];
    const refusal = await new CliProcess(line, { program: released }).line('refuses', 'stderr');
    expect(refusal).toContain('it no longer has --compatibility 0.1; remove that option');
  });
});

describe.skipIf(isSkipped).each([1, 2])('job format %i', (version) => {
  const cause = `runs an rserpool older than 0.8.0 (job format ${version}, expected 3); upgrade it to 0.8.0 or later`;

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
    if (version === 1) {
      expect(await conversation.receive()).toMatchObject({ message: { type: 'ready' } });
      await conversation.sendControl({ type: 'job', text: '' });
    } else await conversation.sendControl({ type: 'claim', version, run: 'a', slots: 1 });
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
        await new Conversation(session, userMessage).sendRsplib(greeting, version === 1 ? 0 : version);
        await new Promise((resolve) => session.once('end', resolve));
      },
    });
    onTestFinished(() => machine.abort());
    const stop = new AbortController();
    const running = run(pool, 'true', ['a'], { tell: (text) => stop.abort(text), signal: stop.signal });
    await expect(running).rejects.toMatchObject({ cause: `node1 refuses the jobs: it ${cause}` });
  });
});

test.skipIf(isSkipped)(
  'a client whose claim comes late is sent away, and gets no second greeting',
  async () => {
    const pool = newPool();
    await element(pool);
    const user = new PoolUser({ registrars: registrars() });
    onTestFinished(() => user.close());
    const session = await user.openSession(pool, { commits: false, resend: false });
    const ended = new Promise((resolve) => session.once('disconnect', resolve));
    const conversation = new Conversation(session, elementMessage);
    await conversation.receive();
    await conversation.receive();
    await conversation.sendControl({ type: 'claim', version: 3, run: 'a', slots: 1 });
    expect(await ended).toMatchObject({ reason: 'rejected' });
  },
);
