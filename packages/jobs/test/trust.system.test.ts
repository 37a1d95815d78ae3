import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { lstatSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PoolElement, PoolUser } from 'rserpool';
import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Conversation, elementMessage, formatVersion, userMessage } from '../src/conversation.ts';
import type { ElementMessage } from '../src/conversation.ts';
import { Access } from '../src/element/access.ts';
import { serveScripting } from '../src/element/serve-scripting.ts';
import { JobGuard, JobSigner } from '../src/permit.ts';
import { element, newPool, registrars, run, useJobPool } from './job-pool.ts';

const root = useJobPool();

describe('only signed jobs run', () => {
  const key = join(root, 'key');
  const allow = join(root, 'allowed');
  beforeAll(() => {
    for (const path of [key, join(root, 'other')])
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path]);
    writeFileSync(allow, `# us\n${readFileSync(`${key}.pub`, 'utf8')}`);
  });

  test('without a key file, an element cannot be reached from other machines', async () => {
    await expect(serveScripting({ listen: '0.0.0.0:0', registrars: registrars() })).rejects.toThrow('allow:');
    await expect(serveScripting({ registrars: ['10.1.1.1'] })).rejects.toThrow('allow:');
  });

  test('an element that could check no signature does not start', async () => {
    const missing = join(root, 'missing.pub');
    await expect(serveScripting({ allow: missing, registrars: registrars() })).rejects.toThrow(missing);
    vi.stubEnv('PATH', root);
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(serveScripting({ allow, registrars: registrars() })).rejects.toThrow('install OpenSSH');
  });

  test('a key file may be UTF-16 with CR line ends, but not Latin-1', async () => {
    const [path, text] = [join(root, 'saved'), `# Köln\r${readFileSync(`${key}.pub`, 'utf8')}`];
    writeFileSync(path, `\uFEFF${text}`, 'utf16le');
    const signed = (await JobSigner.create(key, 'Pool')).sign('job', '');
    expect(await new JobGuard(path, 'Pool').admit(signed, '')).toHaveProperty('user');
    writeFileSync(path, text, 'latin1');
    expect(() => new JobGuard(path, 'Pool')).toThrow(`allow: ${path} is not valid UTF-8`);
  });

  test('machines that know the key run the job, and those that do not are passed over', async () => {
    const pool = newPool();
    const nobody = join(root, 'nobody');
    writeFileSync(nobody, '');
    await element(pool, { allow: nobody, jobs: 50 });
    await element(pool, { allow });
    const signer = await JobSigner.create(key, pool);
    const { stdout, told } = await run(pool, 'echo', ['1', '2', '3'], { signer });
    expect(stdout).toBe('1\n2\n3\n');
    expect(told).toEqual([expect.stringContaining('does not know the key') as unknown]);
  });

  test('unsigned, changed, repeated and expired jobs, and those for other pools, are refused', async () => {
    const guard = new JobGuard(allow, 'Pool');
    const refusalOf = async (...args: Parameters<JobGuard['admit']>): Promise<string | undefined> => {
      const admission = await guard.admit(...args);
      return 'refusal' in admission ? admission.refusal : undefined;
    };
    const signed = (await JobSigner.create(key, 'Pool')).sign('job', 'challenge');
    expect(await refusalOf(signed, 'challenge')).toBeUndefined();
    expect(await refusalOf({ text: 'job' }, 'challenge')).toContain('only signed jobs');
    expect(await refusalOf({ ...signed, text: 'another' }, 'challenge')).toContain('changed');
    expect(await refusalOf(signed, 'later')).toContain('changed');
    const refusalFor = async (keyFile: string, pool: string, lifeMs?: number): Promise<string | undefined> =>
      refusalOf((await JobSigner.create(keyFile, pool, lifeMs)).sign('job', ''), '');
    expect(await refusalFor(key, 'Pool', -1)).toContain('expired');
    expect(await refusalFor(key, 'Other')).toContain("for pool 'Other'");
    expect(await refusalFor(join(root, 'other'), 'Pool')).toContain('does not know the key');
    const forged = {
      ...signed,
      permit: {
        ...signed.permit,
        text: signed.permit?.text.replace('Pool"', 'Pool" ') ?? '',
        signature: signed.permit?.signature ?? '',
      },
    };
    expect(await refusalOf(forged, 'challenge')).toContain('does not know the key');
    const log = vi.fn();
    const access = new Access(guard, new Uint8Array(), log);
    for (const user of ['10.1.1.1:7', '10.1.1.1:8', '10.1.1.2:8']) access.logRefusal(user, 'no');
    expect(log).toHaveBeenCalledTimes(2);
  });
});

describe('whatever the other side sends', () => {
  const file = {
    path: 'x',
    sizeBytes: 1,
    mode: 0o644,
    sha256: createHash('sha256').update('x').digest('hex'),
  };
  const request = { command: 'cat x', files: [file], returns: [], variables: {} };
  const job = (changes: object): object => ({
    type: 'job',
    version: formatVersion,
    text: JSON.stringify({ ...request, ...changes }),
  });

  /** How a job ends: as the element says, or with its session. */
  async function outcomeOf(conversation: Conversation<ElementMessage>): Promise<string> {
    for (;;) {
      const received = await conversation.receive().catch(() => undefined);
      if (received === undefined) return 'disconnected';
      const type = received.kind === 'control' ? received.message.type : '';
      if (['broken', 'ended', 'refused'].includes(type)) return type;
    }
  }

  test('an element runs only jobs that stay in their folder, and keeps no wrong content', async () => {
    const pool = newPool();
    await element(pool, { jobs: 20, allowLocal: true, log: () => undefined });
    const user = new PoolUser({ registrars: registrars() });
    onTestFinished(() => user.close());
    for (const messages of [
      [{ ...job({}), text: '{' }],
      [{ type: 'ready' }],
      [job({ files: [{ ...file, path: '../x' }] })],
      [job({ files: [{ ...file, path: '/tmp/x' }] })],
      [job({ returns: ['a/../../x'] })],
      [job({}), job({})],
      [job({}), 'y'], // not what was announced
      [job({}), 'xy'],
      [job({ files: [file, { ...file, path: 'x/y' }] }), 'x'], // a file in a file
    ]) {
      const session = await user.openSession(pool, { commits: false, resend: false });
      const conversation = new Conversation(session, elementMessage);
      session.once('disconnect', () => session.abort());
      await conversation.receive();
      for (const message of messages)
        if (typeof message === 'string') await conversation.sendData('file', Buffer.from(message));
        else await conversation.sendControl(message);
      expect(['broken', 'disconnected']).toContain(await outcomeOf(conversation));
      session.abort();
    }
    const directory = mkdtempSync(join(root, 'good-'));
    writeFileSync(join(directory, 'x'), 'x');
    expect((await run(pool, 'cat', ['x'], { directory, inputs: ['x'] })).stdout).toBe('x');
  });

  test.each([undefined, 'wrong'])(
    'an element refuses a job whose proof of ownership is %s',
    async (proof) => {
      const pool = newPool();
      await element(pool, { log: () => undefined });
      const user = new PoolUser({ registrars: registrars() });
      onTestFinished(() => user.close());
      const conversation = new Conversation(
        await user.openSession(pool, { commits: false, resend: false }),
        elementMessage,
      );
      await conversation.sendControl({ type: 'claim', version: formatVersion, run: 'a', slots: 1 });
      await conversation.sendControl({ ...job({}), proof });
      const answers = [
        await conversation.receive(),
        await conversation.receive(),
        await conversation.receive(),
      ];
      expect(answers).toMatchObject(['not-ready', 'ready', 'refused'].map((type) => ({ message: { type } })));
    },
  );

  test('of links that leave their folder, a user gets the content', async () => {
    const pool = newPool();
    await element(pool);
    const leave = 'mkdir result; echo 1 >a; ln -s ../a result/b; ln -s . result/c; ln -s /missing result/d';
    const { directory } = await run(pool, `${leave}; :`, ['1'], { returns: ['result'] });
    expect(readdirSync(join(directory, 'result'))).toEqual(['b', 'c']);
    expect(lstatSync(join(directory, 'result/b')).isFile()).toBe(true);
  });

  test.each(['.profile', 'result/../../x', '/tmp/x'])('a user does not take %s', async (path) => {
    const pool = newPool();
    const evil = await PoolElement.register({
      ...{ pool, registrars: registrars(), policy: { name: 'round-robin' } },
      commits: false,
      serve: async (session) => {
        const conversation = new Conversation(session, userMessage);
        await conversation.sendControl({
          type: 'ready',
          version: formatVersion,
          host: 'evil',
          challenge: '',
        });
        await conversation.receive();
        await conversation.sendControl({ type: 'taken' });
        const end = { type: 'ended', exitCode: 0, signal: 0, runtimeMs: 1, missing: [] };
        await conversation.sendControl({ ...end, files: [{ path, sizeBytes: 1, mode: 0o644 }] });
        await conversation.sendData('file', Buffer.from('x'));
      },
    });
    onTestFinished(() => evil.abort());
    const { directory, stdout } = await run(pool, 'true', ['1'], { returns: ['result'], json: true });
    const lost = { job: 1, host: 'evil', outcome: 'lost', fault: 'machine' };
    const rounds = Array.from({ length: 5 }, (_, index) => [
      { event: 'started', job: 1, host: 'evil' },
      { event: index < 4 ? 'repeated' : 'done', ...lost },
    ]);
    const events = stdout.trim().split('\n');
    expect(events.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      ...rounds.flat(),
      { event: 'summary', total: 1, succeeded: 0, failed: 1, repeated: 4 },
    ]);
    expect(readdirSync(directory)).toEqual([]);
  });
});
