// Longer than most files, because its tests share one running registrar, which each further file would have to start again.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PoolElement, Registrar } from 'rserpool';
import { serve } from 'rserpool/rpc';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { dispatcherMetrics } from '../src/sara/dispatcher-metrics.ts';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';
import { runHere } from './run-here.ts';
import { idleDispatcher } from './idle-dispatcher.ts';

interface Dump {
  readonly registrarId: number;
  readonly pools: readonly {
    readonly poolHandle: string;
    readonly elements: readonly { readonly elementId: number; readonly policy: { readonly load?: number } }[];
  }[];
  readonly peers: readonly { readonly registrarId: number }[];
}

async function dump(enrp: string): Promise<Dump> {
  const { stdout, stderr } = await runHere(['dump', enrp, '--json']);
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout) as Dump;
}

const elementIds = (view: Dump, pool: string): readonly number[] =>
  view.pools
    .filter(({ poolHandle }) => poolHandle === pool)
    .flatMap(({ elements }) => elements.map((e) => e.elementId));

afterAll(endAll);

/** The first processes start slowly on a busy machine. */
const startLimitMs = 60_000;

describe('a registrar, two elements and their users', () => {
  let registrar: Awaited<ReturnType<typeof startRegistrar>>;
  let echo: CliProcess;
  let pingPong: CliProcess;

  beforeAll(async () => {
    registrar = await startRegistrar('--id', '0xabc');
    const options = ['--registrar', registrar.asap, '--json'];
    echo = new CliProcess([
      'serve',
      'echo',
      '--id',
      '0x11',
      '--policy',
      'weighted-round-robin:3',
      ...options,
    ]);
    pingPong = new CliProcess([
      'serve',
      'ping-pong',
      '--id',
      '0x22',
      '--policy',
      'least-used',
      '--max-sessions',
      '4',
      ...options,
    ]);
    await Promise.all([echo.event('ready'), pingPong.event('ready')]);
  }, startLimitMs);

  test('ping: every ping is answered', async () => {
    const { code, stdout } = await runHere([
      'ping',
      '--registrar',
      registrar.asap,
      '--count',
      '5',
      '--interval',
      '20ms',
      '--json',
    ]);
    expect(code).toBe(ExitCode.ok);
    const events = stdout.split('\n').map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(events.map(({ event }) => event)).toEqual([
      'open',
      'answer',
      'answer',
      'answer',
      'answer',
      'answer',
      'summary',
    ]);
    expect(events[1]).toMatchObject({ elementId: 0x22, messageNumber: '1', replyNumber: '1', sendings: 1 });
    expect(events.at(-1)).toMatchObject({
      sent: 5,
      answered: 5,
      lost: 0,
      duplicated: 0,
      replyNumberGaps: 0,
      failovers: [],
    });
  });

  test('ping: readable output', async () => {
    const { code, stdout } = await runHere(['ping', '--registrar', registrar.asap, '--count', '1']);
    expect(code).toBe(ExitCode.ok);
    expect(stdout).toMatch(
      /^connected to element 0x00000022\nping 1: reply 1 of 0x00000022 after [\d.]+ ms\n/,
    );
    expect(stdout).toMatch(/\nsent +answered +lost .*\n1 +1 +0 /);
  });

  test('terminal: prints each reply with the identifier of the element', async () => {
    const { code, stdout } = await runCli(
      ['terminal', '--registrar', registrar.asap],
      'hello\nworld ✓\n\u001b[2J\n',
    );
    expect(stdout).toBe('[0x00000011] hello\n[0x00000011] world ✓\n[0x00000011] \\u{1b}[2J');
    expect(code).toBe(ExitCode.ok);
  });

  test('terminal: reads UTF-16 with any line ends, and rejects Latin-1', async () => {
    const terminal = ['terminal', '--registrar', registrar.asap];
    const { stdout } = await runCli(terminal, Buffer.from('\ufeffKöln\r\nBonn\rUlm', 'utf16le'));
    expect(stdout).toBe('[0x00000011] Köln\n[0x00000011] Bonn\n[0x00000011] Ulm');
    const rejected = await runCli(terminal, Buffer.from('Köln\n', 'latin1'));
    expect(rejected.stderr).toContain('standard input is not valid UTF-8');
    expect([rejected.code, rejected.stdout]).toEqual([ExitCode.failure, '']);
  });

  test('dump: pools, elements, policies with their load, and home registrars', async () => {
    const ping = new CliProcess(['ping', '--registrar', registrar.asap, '--interval', '20ms', '--json']);
    await ping.event('answer');
    const view = await dump(registrar.enrp);
    expect(view.registrarId).toBe(0xabc);
    expect(view.pools).toMatchObject([
      {
        poolHandle: 'EchoPool',
        elements: [
          { elementId: 0x11, homeRegistrarId: 0xabc, policy: { name: 'weighted-round-robin', weight: 3 } },
        ],
      },
      {
        poolHandle: 'PingPongPool',
        elements: [
          { elementId: 0x22, homeRegistrarId: 0xabc, policy: { name: 'least-used', load: 0x40000000 } },
        ],
      },
    ]);
    ping.kill('SIGINT');
    expect((await ping.end()).code).toBe(ExitCode.ok); // interrupted, but nothing was lost
    const { stdout } = await runHere(['dump', registrar.enrp]);
    expect(stdout).toMatch(/^registrar 0x00000abc: 2 pools, 2 servers \(2 own\), \d peers?\n/);
    expect(stdout).toMatch(
      /\nEchoPool +0x00000011 +weighted-round-robin weight=3 +0x00000abc \(this\) +300s +sctp\/127\.0\.0\.1:\d+\+control /,
    );
  });

  test('dump does not disturb the registrar, and causes no takeover', async () => {
    for (let times = 0; times < 3; times++) await dump(registrar.enrp);
    expect(elementIds(await dump(registrar.enrp), 'EchoPool')).toEqual([0x11]);
    expect(registrar.process.stdout).not.toContain('takeover');
  });

  test('HTTP: health, readiness, state and metrics', async () => {
    expect(await (await fetch(`${registrar.http}/healthz`)).text()).toBe('ok\n');
    const ready = await fetch(`${registrar.http}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([200, 'serving\n']);
    const state = (await (await fetch(`${registrar.http}/state`)).json()) as Dump;
    expect(state.pools).toEqual((await dump(registrar.enrp)).pools);
    const metrics = await (await fetch(`${registrar.http}/metrics`)).text();
    expect(metrics).toContain('rserpool_registrar_elements{registrar="0x00000abc"} 2');
    expect(metrics).toMatch(/^rserpool_registrar_registrations_total\{registrar="0x00000abc"\} 2$/m);
    expect(metrics).toMatch(/^rserpool_registrar_resolutions_total\{registrar="0x00000abc"\} [1-9]/m);
    expect(metrics).toMatch(/^process_cpu_seconds_total/m);
  });

  test('docs/reference/metrics.md lists every metric', async () => {
    const listOf = (metrics: string): readonly string[] =>
      Array.from(
        metrics.matchAll(/^# HELP (rserpool_\w+) (.*)$/gm),
        ([, name = '', help = '']) => `- \`${name}\`: ${help}`,
      );
    const ofRegistrar = listOf(await (await fetch(`${registrar.http}/metrics`)).text());
    expect(ofRegistrar.length).toBeGreaterThan(30);
    const ofDispatcher = listOf(dispatcherMetrics(() => idleDispatcher).metrics());
    expect(ofDispatcher.length).toBeGreaterThan(5);
    const any = '127.0.0.1:0';
    const own = await Registrar.start({ asap: any, enrp: any }); // the shared one's events belong to other tests
    const server = await serve(
      'Measured',
      { hello: () => 'hello' },
      { methods: ['hello'], registrars: [own.asapAddress], probes: any },
    );
    const ofMessages = await PoolElement.register({
      pool: 'Plain',
      registrars: [own.asapAddress],
      probes: any,
      commits: false,
      serve: () => undefined,
    });
    const ofServer = new Set<string>();
    for (const each of [server, ofMessages]) {
      const metrics = await (await fetch(`http://${each.probesAddress ?? ''}/metrics`)).text();
      for (const line of listOf(metrics)) ofServer.add(line);
      await each.deregister();
    }
    await own.stop();
    const path = '../../../docs/reference/metrics.md';
    const page = readFileSync(new URL(path, import.meta.url), 'utf8')
      .replace(/(- `rserpool_registrar_.*\n)+/, `${ofRegistrar.join('\n')}\n`)
      .replace(/(- `rserpool_server_\w+`:.*\n)+/, `${[...ofServer].join('\n')}\n`)
      .replace(/(- `rserpool_sara_.*\n)+/, `${ofDispatcher.join('\n')}\n`);
    await expect(page).toMatchFileSnapshot(path);
  });

  test.each([
    ['/nothing', 'GET', 404],
    ['/../etc/passwd', 'GET', 404],
    ['/state', 'POST', 405],
    ['/healthz', 'HEAD', 200],
  ])('HTTP: %s %s gets %d', async (path, method, status) => {
    expect((await fetch(`${registrar.http}${path}`, { method })).status).toBe(status);
  });

  test('an unknown pool has its exit code', async () => {
    const { code, stderr } = await runHere(['ping', '--registrar', registrar.asap, '--pool', 'Nobody']);
    expect(stderr).toMatch(/^rserpool: \[unknown-pool\]/m);
    expect(code).toBe(ExitCode.unknownPool);
  });

  test('a policy that differs from that of the pool is refused', async () => {
    const { code, stderr } = await runHere([
      'serve',
      'echo',
      '--registrar',
      registrar.asap,
      '--policy',
      'random',
    ]);
    expect(stderr).toContain(
      "rserpool: [registration-rejected] element of pool 'EchoPool': the registrar refused: the pool has another policy",
    );
    expect(code).toBe(ExitCode.failure);
    expect(await (await fetch(`${registrar.http}/metrics`)).text()).toContain(
      'rserpool_registrar_rejections_total{cause="inconsistentPolicy",registrar="0x00000abc"} 1',
    );
  });

  test('SIGTERM to an element: it deregisters and exits', async () => {
    echo.kill('SIGTERM');
    expect((await echo.end()).code).toBe(ExitCode.ok);
    expect(elementIds(await dump(registrar.enrp), 'EchoPool')).toEqual([]);
    expect(elementIds(await dump(registrar.enrp), 'PingPongPool')).toEqual([0x22]);
    expect(await registrar.process.event('removed')).toMatchObject({
      elementId: 0x11,
      reason: 'deregistered',
    });
  });

  test('SIGTERM to an element with a session: its user continues with another one', async () => {
    const ping = new CliProcess(['ping', '--registrar', registrar.asap, '--interval', '20ms', '--json']);
    expect(await ping.event('open')).toMatchObject({ elementId: 0x22 });
    const other = new CliProcess([
      'serve',
      'ping-pong',
      '--registrar',
      registrar.asap,
      '--policy',
      'least-used',
      '--id',
      '0x33',
      '--json',
    ]);
    await other.event('ready');
    pingPong.kill('SIGTERM');
    expect(await ping.event('failover')).toMatchObject({ fromElementId: 0x22, toElementId: 0x33 });
    expect((await pingPong.end()).code).toBe(ExitCode.ok);
    ping.kill('SIGINT');
    expect((await ping.end()).code).toBe(ExitCode.ok);
    expect(await ping.event('summary')).toMatchObject({ lost: 0, replyNumberGaps: 0 });
  });

  test('SIGTERM to a registrar: it exits', async () => {
    registrar.process.kill('SIGTERM');
    expect((await registrar.process.end()).code).toBe(ExitCode.ok);
    await expect(fetch(`${registrar.http}/healthz`)).rejects.toThrow();
  });
});

describe('no registrar has its exit code', () => {
  test.each([
    [['dump', 'sctp://127.0.0.1:9'], '127.0.0.1:9 (ENRP): cannot be reached; nothing answers over UDP'],
    [
      ['ping', '--registrar', '127.0.0.1:9', '--deadline', '300ms'],
      "[no-registrar] pool 'PingPongPool': no registrar answers: tried sctp://127.0.0.1:9 (no answer)",
    ],
    [
      ['terminal', '--registrar', '127.0.0.1:9', '--deadline', '300ms'],
      "[no-registrar] pool 'EchoPool': no registrar answers: tried sctp://127.0.0.1:9 (no answer)",
    ],
  ])('%j', async (args, message) => {
    const { code, stderr } = await runHere([...args, '--log-level', 'silent']);
    expect(stderr.split('rserpool registrar').length, 'says once how to start one').toBe(2);
    expect(stderr).toContain(message);
    expect(code).toBe(ExitCode.noRegistrar);
  });
});

describe('failures are shown', () => {
  test('terminal: after its element is killed, another one answers the next line', async () => {
    const { asap } = await startRegistrar();
    const options = ['serve', 'echo', '--registrar', asap, '--json'];
    const elements = [
      new CliProcess([...options, '--id', '0x11']),
      new CliProcess([...options, '--id', '0x12', '--asap-worker']),
    ];
    await Promise.all(elements.map((element) => element.event('ready')));
    const terminal = new CliProcess(['terminal', '--registrar', asap]);
    terminal.input('one\n');
    const first = await terminal.line(' one');
    const [killed, other] = first.startsWith('[0x00000011]')
      ? ['0x00000011', '0x00000012']
      : ['0x00000012', '0x00000011'];
    elements[killed === '0x00000011' ? 0 : 1]?.kill('SIGKILL');
    expect(await terminal.line('continuing')).toMatch(
      new RegExp(`^\\(element ${killed} (lost|aborted|closed): continuing with ${other}\\)$`),
    );
    terminal.input('two\n');
    expect(await terminal.line(' two')).toBe(`[${other}] two`);
    terminal.endInput();
    expect((await terminal.end()).code).toBe(ExitCode.ok);
  });

  test('with --exit-as-signalled, an element that leaves in order tells a signal from idleness', async () => {
    const { asap } = await startRegistrar();
    const options = ['serve', 'echo', '--registrar', asap, '--json', '--exit-as-signalled'];
    const [stopped, idle] = [
      new CliProcess(options),
      new CliProcess([...options, '--leave-when-idle', '1ms']),
    ];
    await stopped.event('ready');
    stopped.kill('SIGTERM');
    expect((await stopped.end()).code).toBe(ExitCode.terminated);
    expect((await idle.end()).code).toBe(ExitCode.ok);
  });

  test('if the registrar does not answer, an element exits after --leave-limit or at the second signal', async () => {
    const { process: registrar, asap } = await startRegistrar();
    const options = ['serve', 'echo', '--registrar', asap, '--json'];
    const limited = new CliProcess([...options, '--leave-limit', '0.2']);
    const patient = new CliProcess([...options, '--leave-limit', '1000']);
    await Promise.all([limited.event('ready'), patient.event('ready')]);
    registrar.kill('SIGSTOP');
    limited.kill('SIGTERM');
    expect(await limited.end()).toMatchObject({
      code: ExitCode.failure,
      stderr: expect.stringContaining(
        'rserpool: no graceful shutdown within 0.2 s (--leave-limit)',
      ) as string,
    });
    patient.kill('SIGTERM');
    await patient.line('"leaving"', 'stderr');
    patient.kill('SIGTERM');
    expect((await patient.end()).code).toBe(ExitCode.terminated);
  });
});

test('a registrar that starts with the identifier of another one exits, and both report it', async () => {
  const first = await startRegistrar('--id', '7');
  const { code, stderr } = await runHere([
    ...['registrar', '--id', '7', '--asap', '127.0.0.1:0', '--enrp', '127.0.0.1:0'],
    ...['--peer', first.enrp],
  ]);
  expect(code).toBe(ExitCode.usage);
  const at = new URL(first.enrp).host;
  expect(stderr).toContain(`the registrar at ${at} already uses the identifier 0x00000007`);
  expect(await first.process.event('identifier-taken')).toMatchObject({ registrarId: 7, leaving: false });
  first.process.kill('SIGTERM');
  expect((await first.process.end()).code).toBe(ExitCode.ok);
});

test('a registrar reads its settings from a file, and exits when standard input closes if they say so', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-system-'));
  const file = join(folder, 'registrar.yaml');
  writeFileSync(
    file,
    'id: 0x77\nuntil-stdin-ends: true\ntimer: { heartbeatCycleMs: 500 }\nlimit: { maxPools: 5 }\n',
  );
  const { process, registrarId } = await startRegistrar('--config', file);
  rmSync(folder, { recursive: true });
  expect(registrarId).toBe(0x77);
  process.endInput();
  expect((await process.end()).code).toBe(ExitCode.ok);
});

test('the status monitor shows a table', async () => {
  const monitor = new CliProcess(['status', '--listen', '127.0.0.1:0', '--once']);
  const { address } = JSON.parse(await monitor.line('"listening"', 'stderr')) as { address: string };
  await startRegistrar('--id', '0xabc', '--status-server', address);
  const { code, stdout } = await monitor.end();
  expect(stdout).toMatch(/^component +from +location +load +up +assocs +status$/m);
  expect(stdout).toMatch(
    /^registrar 00000abc +127\.0\.0\.1:\d+ +\S+ \d+ +- +00:00:0\d +0 +0\[0\] PEs in 0 Pools, 0 Peers$/m,
  );
  expect(code).toBe(ExitCode.ok);
});

test('the status monitor fails if no component reports', async () => {
  const { code, stderr } = await runHere([
    'status',
    '--listen',
    '127.0.0.1:0',
    '--for',
    '0.1',
    '--log-level',
    'warn',
  ]);
  expect(stderr).toBe(
    'rserpool: no component reported; only this machine can report; for other machines too, use --listen 0.0.0.0',
  );
  expect(code).toBe(ExitCode.failure);
});
