// The choice of transport on the command line: several transports, the log entry about the choice, and mistakes.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';
import { runHere } from './run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-transport-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterAll(endAll);

interface Ready {
  readonly asap: readonly string[];
  readonly enrp: readonly string[];
}

/** Starts a registrar that listens on these addresses for both ASAP and ENRP. */
async function registrarAt(addresses: readonly string[], ...more: readonly string[]): Promise<Ready> {
  const options = addresses.flatMap((address) => ['--asap', address, '--enrp', address]);
  const registrar = new CliProcess(['registrar', ...options, ...more, '--json']);
  return (await registrar.event('ready')) as unknown as Ready; // as the registrar command prints it
}

test('a registrar with SCTP and TCP: the element uses TCP, and users and dump use either', async () => {
  const { asap, enrp } = await registrarAt(['127.0.0.1:0', 'tcp://127.0.0.1:0']);
  expect(asap.map((address) => new URL(address).protocol)).toEqual(['sctp:', 'tcp:']);
  const [, tcp = ''] = asap;
  const element = new CliProcess(['serve', 'ping-pong', '--transport', 'tcp', '--registrar', tcp, '--json']);
  expect((await element.event('ready'))['address']).toMatch(/^tcp:\/\/127\.0\.0\.1:\d+$/);
  for (const registrar of asap) {
    const { code, stdout } = await runCli([
      'ping',
      '--registrar',
      registrar,
      '--count',
      '3',
      '--interval',
      '20ms',
    ]);
    expect(stdout).toContain('ping 3: reply 3');
    expect(code).toBe(ExitCode.ok);
  }
  for (const registrar of enrp) {
    const { code, stdout } = await runCli(['dump', registrar]);
    expect(stdout).toMatch(/PingPongPool .* tcp\/127\.0\.0\.1:\d+\+control +tcp\//);
    expect(code).toBe(ExitCode.ok);
  }
});

test('--advertise: others get the forwarded ports', async () => {
  const tcp = ['--transport', 'tcp'];
  const hidden = await registrarAt(['127.0.0.1:0'], ...tcp, '--advertise-enrp', '127.0.0.1:1');
  const { http, asap } = await startRegistrar(...tcp, '--peer', hidden.enrp[0] ?? '');
  const element = new CliProcess([
    ...['serve', 'echo', ...tcp, '--registrar', asap, '--advertise', '127.0.0.1:2', '--json'],
  ]);
  expect((await element.event('ready'))['address']).toBe('tcp://127.0.0.1:2');
  const state = async (): Promise<unknown> => (await fetch(`${http}/state`)).json();
  await expect.poll(state, { timeout: 20_000 }).toMatchObject({
    pools: [{ elements: [{ userTransport: { port: 2 } }] }],
    peers: [{ transport: { port: 1 } }],
  });
});

describe('the transport is chosen', () => {
  test('by default, with one line in the log', async () => {
    const within = ['env', '--unset', 'RSERPOOL_LIFELINES']; // Vitest's mode `sctp` sets it
    const registrar = new CliProcess(['registrar', '--asap', '127.0.0.1:0', '--enrp', '127.0.0.1:0'], {
      within,
    });
    const line = JSON.parse(await registrar.line('transport chosen', 'stderr')) as object;
    expect(line).toMatchObject({ component: 'registrar', transport: 'tcp', reason: 'the default' });
    expect(await registrar.line('ready')).toMatch(/use tcp:\/\/127\.0\.0\.1:\d+; other registrars tcp:/);
    expect(registrar.stderr.match(/transport chosen/g)).toHaveLength(1);
  });

  test('by --transport', async () => {
    const { asap } = await registrarAt(['127.0.0.1:0'], '--transport', 'tcp');
    expect(asap.join(' ')).toMatch(/^tcp:/);
  });

  test('by a configuration file, in which a single address needs no list', async () => {
    const config = join(folder, 'registrar.yaml');
    writeFileSync(config, 'transport: tcp\nasap: [127.0.0.1:0, "sctp://127.0.0.1:0"]\nenrp: 127.0.0.1:0\n');
    const { asap, enrp } = await registrarAt([], '--config', config);
    expect([...asap, ...enrp].map((address) => new URL(address).protocol)).toEqual(['tcp:', 'sctp:', 'tcp:']);
  });
});

test.each([
  [
    ['registrar', '--transport', 'udp'],
    '--transport: expected one of auto, sctp-udp, sctp-kernel, sctp-raw, tcp, tls, got "udp"',
  ],
  [['registrar', '--transport', 'tls'], "transport: 'tls' needs the option tls"],
  [
    ['serve', 'echo', '--listen', 'ftp://127.0.0.1'],
    'listen: expected host:port, or one that begins with sctp://, tcp:// or tls://',
  ],
  [
    ['ping', '--registrar', 'tls://127.0.0.1'],
    "registrars: 'tls://127.0.0.1' cannot be used: TLS options (tls) are missing",
  ],
  [
    ['dump', 'tcp://127.0.0.1,127.0.0.2'],
    '<address>: expected one host, since only SCTP endpoints have several',
  ],
])('%j: exit code 2 and an explanation', async (line, text) => {
  const { code, stderr } = await runHere(line);
  expect(stderr).toContain(text);
  expect(code).toBe(ExitCode.usage);
});
