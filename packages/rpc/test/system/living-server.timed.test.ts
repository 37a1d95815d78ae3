// The signs by which clients recognise a killed server can have harmless causes. A busy server must survive them.
import { setTimeout as sleep } from 'node:timers/promises';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { useSctp } from '../../../../test/support/use-sctp.ts';

beforeEach(useSctp);

const library = new URL('../../dist/index.js', import.meta.url).href;

const start = `import { connect, serve, silent } from '${library}';
  const options = { registrars: ['10.9.0.1'], log: silent };`;

/**
 * Each call blocks for 3 ms. SIGUSR2 closes the lifelines and their listener in an orderly way, as a TCP proxy that stops
 * would. SIGUSR1 does the same, and then blocks for 600 ms.
 */
const server = `import net from 'node:net';
  const closers = [];
  const { listen } = net.Server.prototype;
  net.Server.prototype.listen = function (...args) {
    closers.unshift(() => this.close());
    return listen.apply(this.on('connection', (socket) => closers.push(() => socket.destroy())), args);
  };
  const block = (ms) => { for (const end = Date.now() + ms; Date.now() < end; ); };
  const closeAll = () => closers.forEach((close) => close());
  process.on('SIGUSR2', closeAll).on('SIGUSR1', () => (closeAll(), block(600)));
  await serve('Pool', { work: () => block(3) }, { ...options, methods: ['work'] });`;

const client = `const log = (level, event) => event === 'failover' && console.log('lost');
  const pool = connect('Pool', { ...options, log, timeoutMs: 600_000 });
  await pool.work();
  console.log('ready');
  for (;;) await pool.work();`;

/** A probe is a UDP datagram of 28 bytes. SCTP's own packets have other sizes. */
const rejections = { probes: 'udp length 28 reject', lifelines: 'meta l4proto tcp reject with tcp reset' };

function reject(machine: Machine, what: keyof typeof rejections): void {
  const chain = `chain in { type filter hook input priority 0; ${rejections[what]}; }`;
  machine.exec('nft', `add table ip no_${what} { ${chain}; }`);
}

type Disturbance = keyof typeof rejections | 'listener';

async function disturbed(hosts: number, disturbances: readonly Disturbance[]) {
  const lan = new Lan();
  onTestFinished(() => lan.close());
  const near = lan.machine(1);
  const far = hosts === 1 ? near : lan.machine(2);
  const run = (machine: Machine, text: string) =>
    machine.start(process.execPath, '--input-type=module', '-e', text);
  near.run('registrar', '--asap', near.address);
  const serving = run(far, start + server);
  const caller = run(near, start + client);
  let output = '';
  caller.stdout?.on('data', (text) => (output += String(text)));
  await until(() => expect(output).toBe('ready\n'));
  const lifelinesOfClient = (): string[] =>
    near
      .exec('ss', '-Htnp')
      .split('\n')
      .filter((line) => line.includes(`pid=${caller.pid},`));
  // One leads to the server, and one to the registrar.
  await until(() => expect(lifelinesOfClient()).toHaveLength(2));
  for (const disturbance of disturbances) {
    if (disturbance === 'listener') serving.kill('SIGUSR2');
    else reject(far, disturbance);
    if (disturbance === 'lifelines') far.exec('ss', '-HKt', 'state', 'established');
    await sleep(1_000);
  }
  return { serving, output: () => output };
}

describe.skipIf(lacks(whyNoNetworks(), missingProgram('nft', 'ss')))('a busy server', () => {
  const sequences: Disturbance[][] = [
    ['lifelines', 'probes'],
    ['probes', 'listener'],
    ['listener', 'probes'],
  ];

  describe.each([1, 2])('on %i hosts', (hosts) => {
    test.each(sequences)(
      'keeps its client when it loses its %s, and then its %s',
      async (...disturbances) => {
        const { output } = await disturbed(hosts, disturbances);
        expect(output()).toBe('ready\n');
      },
    );
  });

  test('on the same host keeps its client while it is frozen with a closed listener', async () => {
    const { serving, output } = await disturbed(1, []);
    serving.kill('SIGUSR1');
    await sleep(1_500);
    expect(output()).toBe('ready\n');
  });

  test('stays the first choice of a new client, although its probes are rejected and it is slow to answer', async () => {
    const lan = new Lan();
    onTestFinished(() => lan.close());
    const [near, far] = [lan.machine(1), lan.machine(2)];
    const outputs: string[] = [];
    const run = (machine: Machine, text: string) => {
      const started = machine.start(process.execPath, '--input-type=module', '-e', start + text);
      started.stdout?.on('data', (line) => outputs.push(String(line).trim()));
      return started;
    };
    const serverOf = (
      priority: number,
    ): string => `const policy = { name: 'priority', priority: ${priority} };
      await serve('Pool', { priority: () => ${priority} }, { ...options, methods: ['priority'], policy });
      console.log('serving');`;
    near.run('registrar', '--asap', near.address);
    const primary = run(far, serverOf(2));
    run(near, serverOf(1));
    await until(() => expect(outputs).toEqual(['serving', 'serving']));
    reject(far, 'probes');
    far.exec('sysctl', '-w', 'net.ipv4.icmp_ratelimit=0');
    await sleep(1_000);
    run(
      near,
      `process.kill(${primary.pid}, 'SIGSTOP');
      setTimeout(() => process.kill(${primary.pid}, 'SIGCONT'), 200);
      console.log(await connect('Pool', options).priority());`,
    );
    await until(() => expect(outputs).toHaveLength(3));
    expect(outputs[2]).toBe('2');
  });

  test('without a listener keeps its client until it is killed', async () => {
    const { serving, output } = await disturbed(1, ['listener']);
    expect(output()).toBe('ready\n');
    serving.kill('SIGKILL');
    await until(() => expect(output()).toBe('ready\nlost\n'));
  });
});
