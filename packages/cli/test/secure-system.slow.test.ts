import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks } from '@rserpool/testkit/needs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';
import { runHere } from './run-here.ts';
import { noOpenssl, TestAuthority } from './test-certificates.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-secure-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterAll(endAll);

/** The first processes start slowly on a busy machine. */
const startLimitMs = 60_000;

const summaryOf = (stdout: string): unknown => JSON.parse(stdout.split('\n').at(-1) ?? '');

function keyFile(name: string, ...lines: readonly string[]): string {
  writeFileSync(join(folder, name), lines.join('\n'));
  return join(folder, name);
}

describe.skipIf(lacks(noOpenssl))('a system over TLS with certificates of one authority', () => {
  let authority: TestAuthority;
  let otherAuthority: TestAuthority;
  let tls: readonly string[];
  let registrar: Awaited<ReturnType<typeof startRegistrar>>;

  beforeAll(async () => {
    authority = new TestAuthority('authority');
    otherAuthority = new TestAuthority('other authority');
    const { certificate, key } = authority.certify('member', 'IP:127.0.0.1');
    tls = ['--tls-certificate', certificate, '--tls-key', key, '--tls-ca', authority.certificate];
    registrar = await startRegistrar(...tls, '--tls-client-certificates');
    const options = ['--registrar', registrar.asap, '--json', ...tls, '--tls-client-certificates'];
    await new CliProcess(['serve', 'ping-pong', '--id', '0x22', ...options]).event('ready');
    await new CliProcess(['serve', 'echo', '--id', '0x11', '--asap-worker', ...options]).event('ready');
  }, startLimitMs);
  afterAll(() => {
    authority.remove();
    otherAuthority.remove();
  });

  const ping = (...options: readonly string[]) =>
    runHere([
      'ping',
      '--registrar',
      registrar.asap,
      '--count',
      '2',
      '--interval',
      '20ms',
      '--json',
      ...options,
    ]);

  test('ping, terminal and dump work, and two registrars are peers', async () => {
    const second = await startRegistrar(...tls, '--tls-client-certificates', '--peer', registrar.enrp);
    const { code, stdout } = await ping(...tls);
    expect(code).toBe(ExitCode.ok);
    expect(summaryOf(stdout)).toMatchObject({ sent: 2, answered: 2 });

    const terminal = await runCli(['terminal', '--registrar', registrar.asap, ...tls], 'hello\n');
    expect(terminal.stdout).toBe('[0x00000011] hello');

    const dump = await runHere(['dump', second.enrp, '--json', ...tls]);
    expect(JSON.parse(dump.stdout)).toMatchObject({
      pools: [{ poolHandle: 'EchoPool' }, { poolHandle: 'PingPongPool' }],
      peers: [{ registrarId: registrar.registrarId }],
    });
  });

  test('the TLS options can be in a configuration file', async () => {
    const [, certificate = '', , key = '', , ca = ''] = tls;
    const config = join(folder, 'ping.yaml');
    writeFileSync(config, `tls-certificate: ${certificate}\ntls-key: ${key}\ntls-ca: ${ca}\n`);
    expect((await ping('--config', config)).code).toBe(ExitCode.ok);
  });

  test.each([
    ['without a certificate', () => ['--tls-ca', authority.certificate]],
    [
      'with a certificate of another authority',
      () => {
        const { certificate, key } = otherAuthority.certify('member', 'IP:127.0.0.1');
        return ['--tls-certificate', certificate, '--tls-key', key, '--tls-ca', authority.certificate];
      },
    ],
    ['that expects another name', () => [...tls, '--tls-server-name', 'registrar.example']],
  ])('a user %s is refused', async (_what, options) => {
    const { code, stdout, stderr } = await ping(...options(), '--deadline', '1500ms');
    expect(stdout).toBe('');
    expect(stderr).toContain('no registrar answers');
    expect(code).toBe(ExitCode.noRegistrar);
  });

  test('without TLS options, dump says that they are missing, and cannot connect over TCP', async () => {
    const dumpAt = (enrp: string): ReturnType<typeof runCli> =>
      runHere(['dump', enrp, '--timeout', '1500ms']);
    const withoutTls = await dumpAt(registrar.enrp);
    expect(withoutTls.stderr).toContain(`'${registrar.enrp}' cannot be used: TLS options (tls) are missing`);
    expect(withoutTls.code).toBe(ExitCode.usage);
    const tcp = registrar.enrp.replace('tls://', 'tcp://');
    const { code, stderr } = await dumpAt(tcp);
    expect(stderr).toContain(`registrar ${tcp} (ENRP): `);
    expect(code).toBe(ExitCode.noRegistrar);
  });
});

describe('a system over TLS with pre-shared keys', () => {
  const anna = `anna:${'0a'.repeat(32)}`;
  const ben = `ben:${'0b'.repeat(32)}`;
  const all = keyFile('all.txt', anna, ben);
  let registrar: Awaited<ReturnType<typeof startRegistrar>>;

  beforeAll(async () => {
    registrar = await startRegistrar('--tls-psk-file', all);
    const options = ['--registrar', registrar.asap, '--tls-psk-file', all, '--json'];
    await new CliProcess(['serve', 'echo', '--id', '0x11', ...options]).event('ready');
  }, startLimitMs);

  const terminal = (...options: readonly string[]) =>
    runCli(['terminal', '--registrar', registrar.asap, ...options], 'hello\n');

  test('each identity is accepted with its key', async () => {
    expect((await terminal('--tls-psk-file', all)).stdout).toBe('[0x00000011] hello');
    const options = ['--tls-psk-file', all, '--tls-psk-identity', 'ben'];
    expect((await terminal(...options)).stdout).toBe('[0x00000011] hello');
    const dump = await runHere(['dump', registrar.enrp, '--json', '--tls-psk-file', keyFile('ben.txt', ben)]);
    expect(JSON.parse(dump.stdout)).toMatchObject({ pools: [{ poolHandle: 'EchoPool' }] });
  });

  test('an unknown identity and a wrong key are refused', async () => {
    for (const line of [`carl:${'0a'.repeat(32)}`, `anna:${'0b'.repeat(32)}`]) {
      const { code } = await terminal('--tls-psk-file', keyFile('wrong.txt', line), '--deadline', '1500ms');
      expect(code).toBe(ExitCode.noRegistrar);
    }
  });

  test('--asap-worker is refused with the reason', async () => {
    const { code, stderr } = await runHere(['serve', 'echo', '--tls-psk-file', all, '--asap-worker']);
    expect(stderr).toContain(
      '--asap-worker: expected certificates, because pre-shared keys work in the main thread only',
    );
    expect(code).toBe(ExitCode.usage);
  });
});

describe('state cookies', () => {
  const one = `1:${'11'.repeat(32)}`;
  const two = `2:${'22'.repeat(32)}`;

  /** Starts two elements, kills the one that serves a user, and waits until the user has reached the other one. */
  async function pingUntilFailover(keys: readonly (readonly string[])[]) {
    const registrar = await startRegistrar();
    const serve = ['serve', 'ping-pong', '--registrar', registrar.asap, '--json'];
    const elements = new Map<unknown, CliProcess>();
    for (const options of keys) {
      const element = new CliProcess([...serve, ...options]);
      elements.set((await element.event('ready'))['elementId'], element);
    }
    const ping = new CliProcess(['ping', '--registrar', registrar.asap, '--interval', '20ms', '--json']);
    const { elementId } = await ping.event('answer');
    elements.get(elementId)?.kill('SIGKILL');
    const { toElementId } = await ping.event('failover');
    return { ping, toElementId };
  }

  test(
    'with the same keys, the next element continues from the state, whichever key signed it',
    async () => {
      const rotating = ['--cookie-keys', keyFile('new.txt', two, one)];
      const old = ['--cookie-keys', keyFile('old.txt', one, two)];
      const { ping, toElementId } = await pingUntilFailover([old, rotating]);
      await ping.line(`"elementId":${String(toElementId)},"roundTrip`);
      ping.kill('SIGINT');
      const { stdout } = await ping.end();
      expect(summaryOf(stdout)).toMatchObject({ lost: 0, replyNumberGaps: 0, replyNumberRepeats: 0 });
    },
    startLimitMs,
  );

  test('with different keys, the state is refused, and the session fails', async () => {
    const { ping, toElementId } = await pingUntilFailover([
      ['--cookie-keys', keyFile('one.txt', one)],
      ['--cookie-keys', keyFile('two.txt', two)],
    ]);
    const { code, stdout } = await ping.end();
    expect(summaryOf(stdout)).toMatchObject({ error: 'state-refused', replyNumberRepeats: 0 });
    expect(stdout).not.toContain(`"elementId":${String(toElementId)},"roundTrip`);
    expect(code).toBe(ExitCode.failure);
  });

  test('the error for a key that is too short contains its name, but not the key', async () => {
    const { code, stderr } = await runHere([
      'serve',
      'echo',
      '--cookie-keys',
      keyFile('short.txt', '3:c0ffee'),
    ]);
    expect(stderr).toContain('key 3 must have at least 32 bytes, got 3');
    expect(stderr).not.toContain('c0ffee');
    expect(code).toBe(ExitCode.usage);
  });
});
