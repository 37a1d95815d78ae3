import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { readMessages } from '@rserpool/capture';
import { decodeScripting, encodeScripting, scriptingPpid } from '@rserpool/wire';
import type { ScriptingMessage } from '@rserpool/wire';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import type { ServedSession } from 'rserpool';
import { pack } from 'tar-stream';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { PoolRun } from '../src/client/pool-run.ts';
import type { RunOptions } from '../src/client/pool-run.ts';
import { Conversation, userMessage } from '../src/conversation.ts';
import { FileStore } from '../src/element/file-store.ts';
import { JobProcesses } from '../src/element/job-processes.ts';
import { serveScripting } from '../src/element/serve-scripting.ts';
import { runPackage } from '../src/rsplib/work-package.ts';

/**
 * Two sessions with rspserver of RSPLIB 3.4.4 over kernel SCTP. The first user is scriptingclient, whose job joins a file of its package and
 * the environment. The second one is `rserpool run --return result.txt 'tr a-z A-Z <notes.txt >result.txt; echo {}; echo careful >&2' ::: one`.
 */
const capture = gunzipSync(readFileSync(new URL('rsplib/scripting.pcapng.gz', import.meta.url)));
const [scriptingClient = '', ourRun = ''] = new Set(
  Array.from(readMessages(capture)).map(({ source, destination }) => [source, destination].sort().join()),
);
interface Recorded {
  readonly isFromUser: boolean;
  readonly message: ScriptingMessage;
}
function recorded(session: string): readonly Recorded[] {
  let element: string | undefined; // it speaks first
  return Array.from(readMessages(capture)).flatMap(({ source, destination, data }) => {
    if ([source, destination].sort().join() !== session) return [];
    element ??= source;
    const decoded = decodeScripting(data);
    return decoded.ok ? [{ isFromUser: source !== element, message: decoded.message }] : [];
  });
}

let registrar: Registrar;
let user: PoolUser;
const root = mkdtempSync(join(tmpdir(), 'rserpool-rsplib-test-'));
beforeAll(async () => {
  registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  user = new PoolUser({ registrars: [registrar.asapAddress] });
});
afterAll(async () => {
  await user.close();
  await registrar.stop();
  rmSync(root, { recursive: true });
});

/** An element that greets like one of RSPLIB. */
async function rsplibElement(
  pool: string,
  serve: (conversation: Conversation<unknown>, session: ServedSession) => Promise<void>,
): Promise<void> {
  const element = await PoolElement.register({
    ...{ pool, registrars: [registrar.asapAddress] },
    transport: 'sctp-udp',
    policy: { name: 'least-used-degradation', load: 0, degradation: 1 },
    commits: false,
    serve: async (session) => {
      const conversation = new Conversation(session, userMessage);
      await conversation.sendRsplib({ type: 'ready', info: 'lab' });
      await serve(conversation, session).catch(() => undefined); // the user is gone
      void session.close();
    },
  });
  onTestFinished(() => element.abort());
}

async function run(
  pool: string,
  command: string,
  options: Partial<RunOptions> & { returns?: string[] } = {},
) {
  const { returns = [], directory = mkdtempSync(join(root, 'run-')) } = options;
  const result = { directory, stdout: '', stderr: '', text: '', host: '', told: '' };
  const write = (to: 'stdout' | 'stderr') => (data: Uint8Array) => {
    result[to] += Buffer.from(data).toString();
    return Promise.resolve();
  };
  await new PoolRun(user, [{ seq: 1, command, inputs: [], returns, values: [], names: [] }], {
    ...{ pool, directory, retries: 1, basefiles: [], signal: new AbortController().signal },
    tell: (text) => (result.told += text),
    onStart: () => undefined,
    onRepeat: () => undefined,
    onEnd: async (_, { stdout, stderr, text, host }) => {
      Object.assign(result, { text, host });
      await stdout.print(write('stdout'), undefined);
      await stderr.print(write('stderr'), undefined);
    },
    ...options,
  }).run();
  return result;
}

test('scriptingclient gets from our element what it gets from rspserver', async () => {
  const element = await serveScripting({
    pool: 'Client',
    allowLocal: true,
    registrars: [registrar.asapAddress],
  });
  onTestFinished(() => element.abort());
  for (const uploadNeeded of [true, false]) {
    const session = await user.openSession('Client', { commits: false, resend: false });
    for (const { isFromUser, message } of recorded(scriptingClient))
      if (isFromUser) await session.send(encodeScripting(message), { payloadProtocolId: scriptingPpid });
    const answers: object[] = [];
    const downloads: Uint8Array[] = [];
    for await (const { data } of session) {
      const decoded = decodeScripting(data);
      if (!decoded.ok) throw new Error(decoded.error.text);
      if (decoded.message.type !== 'download') answers.push(decoded.message);
      else if (decoded.message.data.length === 0) break;
      else downloads.push(decoded.message.data);
    }
    session.abort();
    const done = { type: 'status', status: 0 };
    const environment = { type: 'environment', uploadNeeded }; // the element keeps it
    expect(answers).toMatchObject([{ type: 'ready' }, environment, done, done]);
    const output = execFileSync('tar', ['-xO', 'result'], { input: Buffer.concat(downloads) });
    expect(output.toString()).toBe('hello\nenvironment\n');
  }
});

test('a run understands the answers of rspserver', async () => {
  const answers = recorded(ourRun).filter(({ isFromUser }) => !isFromUser);
  await rsplibElement('Server', async (conversation) => {
    for (;;) {
      const message = await conversation.receiveRsplib();
      if (message.type === 'upload' && message.data.length === 0) break;
    }
    for (const { message } of answers.slice(1)) await conversation.sendRsplib(message);
    await conversation.receiveRsplib();
  });
  const result = await run('Server', 'true', { returns: ['result.txt'] });
  expect(result).toMatchObject({ stdout: 'one\n', stderr: 'careful\n', text: 'succeeded', host: 'lab' });
  expect(readFileSync(join(result.directory, 'result.txt'), 'utf8')).toBe('SOME TEXT\n');
});

test('the package of a job brings files there and back, and tells what has failed', async () => {
  const folder = mkdtempSync(join(root, 'element-'));
  const processes = new JobProcesses(folder);
  await rsplibElement('Package', async (conversation, session) =>
    runPackage(await conversation.receiveRsplib(), conversation, session, {
      ...{ folder, processes, files: new FileStore(folder), log: () => undefined },
    }),
  );
  const directory = mkdtempSync(join(root, 'files-'));
  const long = `deep/${'x'.repeat(120)}`;
  mkdirSync(join(directory, 'deep'));
  writeFileSync(join(directory, long), 'long\n');
  const options = { directory, basefiles: ['deep'], returns: ['out', 'copy'] };
  const command = `mkdir -p out/a; cat ${long} >out/a/${'y'.repeat(120)}; : >out/empty; ln -s nowhere out/link; cp -r deep copy; echo "it's $PARALLEL_SEQ"`;
  expect(await run('Package', command, options)).toMatchObject({ stdout: "it's 1\n", text: 'succeeded' });
  expect(readFileSync(join(directory, 'out/a', 'y'.repeat(120)), 'utf8')).toBe('long\n');
  expect(readdirSync(join(directory, 'out'))).toEqual(['a', 'empty']);
  expect(await run('Package', 'exit 3', options)).toMatchObject({ text: 'ended with exit code 3' });
  expect(await run('Package', 'mkdir out', options)).toMatchObject({ text: 'did not leave copy' });
});

test('an element of RSPLIB cannot write other files than those of the job', async () => {
  const archiveWith = (name: string, content = 'x'): Promise<Buffer> => {
    const archive = pack();
    archive.entry({ name: 'exit-code' }, '0');
    archive.entry({ name }, content);
    archive.finalize();
    return buffer(archive);
  };
  const folder = mkdtempSync(join(root, 'link-'));
  const withLink = 'mkdir job; ln -s /etc/passwd job/result; echo 0 >exit-code; tar -c exit-code job/result';
  const misbehaved = 'lost its machine lab (misbehaved)';
  const archives: readonly (readonly [Uint8Array, string])[] = [
    [execFileSync('sh', ['-c', withLink], { cwd: folder }), 'did not leave result'],
    [await archiveWith('job/../../evil'), misbehaved],
    [await archiveWith('/evil'), misbehaved],
    [await archiveWith('job/.profile'), misbehaved],
    [(await archiveWith('job/result', 'x'.repeat(10_000))).subarray(0, 5_000), misbehaved],
  ];
  for (const [index, [archive, expected]] of archives.entries()) {
    await rsplibElement(`Evil${index}`, async (conversation) => {
      while ((await conversation.receiveRsplib()).type !== 'upload');
      await conversation.sendRsplib({ type: 'status', status: 0 });
      await conversation.sendRsplib({ type: 'status', status: 0 });
      await conversation.sendRsplib({ type: 'download', data: archive });
      await conversation.sendRsplib({ type: 'download', data: new Uint8Array(0) });
      for (;;) await conversation.receiveRsplib();
    });
    const { directory, text } = await run(`Evil${index}`, 'true', { returns: ['result'] });
    expect([readdirSync(directory), text]).toEqual([[], expected]);
  }
});

test('jobs with options that RSPLIB does not know run at other elements', async () => {
  await rsplibElement('Mixed', async (conversation) => {
    await conversation.receiveRsplib();
  });
  const running = run('Mixed', 'echo done', { time: { first: 60_000, largest: 60_000 } });
  const element = await serveScripting({ pool: 'Mixed', registrars: [registrar.asapAddress] });
  onTestFinished(() => element.abort());
  expect(await running).toMatchObject({
    stdout: 'done\n',
    told: 'lab refuses the jobs: it runs RSPLIB, which does not know --time',
  });
});
