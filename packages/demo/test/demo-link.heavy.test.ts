import type { Association } from '@rserpool/pool-engine';
import { until } from '@rserpool/testkit/until';
import { silent } from 'rserpool';
import { expect, onTestFinished, test } from 'vitest';
import { stepSentence } from '../src/demo-progress.ts';
import { DemoRecord } from '../src/demo-record.ts';
import { type Invitation, invitationText, parseInvitation } from '../src/invitation.ts';
import { joinDemo } from '../src/join-demo.ts';
import { JoinedMachines } from '../src/joined-machines.ts';
import { fromDemo, linkHandler, linkVersion, openLinkNetwork } from '../src/machine-link.ts';
import { ExitCode } from '../../cli/src/exit-code.ts';
import { runHere } from '../../cli/test/run-here.ts';

const secret = '0123456789abcdef0123456789abcdef';

function say(link: Association, message: unknown): void {
  link.send({ payloadProtocolId: 0, streamId: 0, data: Buffer.from(JSON.stringify(message)) });
}

/** The side of the demo, without any process. */
async function invite() {
  const record = new DemoRecord(() => undefined);
  const refusals: string[] = [];
  const machines = new JoinedMachines(record);
  const invitation = await machines.listen({ host: '127.0.0.1', port: 0 }, (step) =>
    refusals.push(stepSentence(step)),
  );
  machines.offer({ transport: 'tcp' }, ['tcp://127.0.0.1:1']);
  onTestFinished(() => machines.close());
  return { record, machines, invitation, refusals };
}

/** A machine that knows the secret, and says what the test wants. */
async function knock({ secret, host, port }: Invitation, hello: object = {}) {
  const network = await openLinkNetwork(secret, silent);
  const heard: unknown[] = [];
  const link = network.transport.connect(
    network.transportAt([host], port),
    linkHandler(fromDemo, {
      onMessage: (message) => (message?.type === 'end' ? link.close() : void heard.push(message)),
      onDown: () => void heard.push('down'),
    }),
  );
  say(link, { type: 'hello', version: linkVersion, address: host, ...hello });
  await until(() => expect(heard.length).toBeGreaterThan(0));
  return { link, heard };
}

function join(invitation: Invitation): Promise<void> {
  const onEvent = (who: string): never => expect.fail(`something happened to ${who}`);
  return joinDemo({ invitation, insecure: false, signal: new AbortController().signal, onEvent });
}

test.each(['10.0.0.1', 'fd09::1', 'laptop'])('an invitation to %s is read as it was printed', (host) => {
  const invitation = { host, port: 4000, secret };
  expect(parseInvitation(` ${invitationText(invitation)}\r\n`)).toEqual(invitation);
});

test.each([
  [['--join', '127.0.0.1:1'], 'expected host:port/secret'],
  [['--join', `127.0.0.1:1/${secret.slice(1)}`], 'with 32 digits of secret'],
  [['--join', `127.0.0.1:1/${secret}`, '--invite'], 'the inviting demo decides'],
])('demo %j is wrong usage', async (options, message) => {
  const { code, stderr } = await runHere(['demo', ...options]);
  expect([code, stderr]).toEqual([ExitCode.usage, expect.stringContaining(message)]);
});

test('a wrong secret is refused, and a demo that has ended is not waited for', async () => {
  const { invitation, machines, record, refusals } = await invite();
  await expect(join({ ...invitation, secret })).rejects.toThrow('refuses this secret');
  expect([machines.components, record.log.notes]).toEqual([[], []]);
  await until(() => expect(refusals.join()).toMatch(/^127.0.0.1 was refused: .*keys differ/));
  await machines.close();
  await expect(join(invitation)).rejects.toThrow('cannot be reached');
});

test.each([
  [{ version: linkVersion + 1, more: true }, 'another version'],
  [{ address: '192.168.1.7' }, 'behind NAT'],
])('a machine with %j learns why it cannot join', async (hello, reason) => {
  const { heard } = await knock((await invite()).invitation, hello);
  expect(heard[0]).toEqual({ type: 'refused', reason: expect.stringContaining(reason) as string });
});

test('ten machines join, and the names of one that has left are free again', async () => {
  const { invitation, machines } = await invite();
  const first = await knock(invitation);
  for (let count = 1; count < 10; count++) await knock(invitation);
  expect(machines.components.map(({ name }) => name).join('')).toBe('FGHIJKLMNOPQRSTUVWXY');
  expect((await knock(invitation)).heard[0]).toMatchObject({
    reason: expect.stringContaining('limit') as string,
  });
  first.link.close();
  await until(() => expect(machines.components.length).toBe(18));
  expect((await knock(invitation)).heard[0]).toMatchObject({ elements: ['F', 'G'], ports: [1] });
});

test('a machine speaks only for its own elements, and cannot move the cursor of the terminal', async () => {
  const { invitation, machines, record } = await invite();
  const { link, heard } = await knock(invitation);
  say(link, {
    type: 'change',
    who: 'F',
    phase: 'off',
    event: { type: 'exit', exitCode: 1, why: '\u001b[2J' },
  });
  say(link, { type: 'change', who: 'A', phase: 'leaves', event: { type: 'kill' } });
  await until(() => expect([heard.at(-1), machines.components]).toEqual(['down', []]));
  expect([record.result.killed, record.result.crashed]).toEqual([
    [],
    ['Server F ended with exit code 1: \\u{1b}[2J'],
  ]);
});

const welcome = { type: 'welcome', elements: ['F', 'G'], ports: [1], pool: { transport: 'tcp' } };
test.each([
  ['a program', { type: 'run', program: 'sh' }],
  ['options', { ...welcome, pool: { transport: 'tcp', credential: '/etc' } }],
  ['another host', { ...welcome, ports: ['127.0.0.2:1'] }],
  ['a name that is an option', { ...welcome, elements: ['--inspect', 'G'] }],
  ['more processes', { ...welcome, elements: ['F', 'G', 'H'] }],
  ['a deed before the welcome', { type: 'deed', verb: 'start', who: 'F' }],
])('a machine leaves a demo that asks for %s, and starts nothing', async (_, message) => {
  const network = await openLinkNetwork(secret, silent);
  const endpoint = await network.transport.listen(network.transportAt(['127.0.0.1'], 0), (link) =>
    linkHandler(fromDemo, { onMessage: () => say(link, message), onDown: () => undefined }),
  );
  onTestFinished(() => endpoint.close());
  await expect(join({ host: '127.0.0.1', port: endpoint.local.port, secret })).rejects.toThrow(
    'may not ask for',
  );
});
