import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { decodeCapture } from '@rserpool/capture';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { CliProcess, endAll } from '@rserpool/testkit/cli-process';
import { runHere } from './run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-world-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterAll(endAll);

const page = readFileSync(
  fileURLToPath(new URL('../../../docs/rserpool/simulator.md', import.meta.url)),
  'utf8',
);
const worlds = Array.from(page.matchAll(/```world\n([^`]*)```/g), ([, text = '']) => text);
const [takeover = ''] = worlds;
const first = `title An element registers
registrar r1
registrar r2
element e1: pool EchoPool, registrars r1
within 1 s: e1 is registered at r1
within 100 ms: r2 has EchoPool/e1 home r1
`;

function file(name: string, text: string | Uint8Array): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

describe('rserpool world, as docs/rserpool/simulator.md shows it', () => {
  test('exit code 0 if all expectations hold', async () => {
    const { code, stdout, stderr } = await runHere(['world', file('first.world', first)]);
    expect(stdout).toMatch(/^An element registers: all 2 conditions hold \(seed 1, typed, .* events\)$/);
    expect(stderr).toBe('');
    expect(code).toBe(ExitCode.ok);
  });

  test('--trace prints the conversation', async () => {
    const { code, stdout } = await runHere(['world', file('traced.world', takeover), '--trace']);
    expect(stdout).toMatch(/e1 > r1 asap registration poolHandle=EchoPool[^]*5\.000 -- at 5 s: kill r1/);
    expect(stdout).not.toContain('enrp presence');
    expect(code).toBe(ExitCode.ok);
  });

  test('exit code 1 if an expectation fails, with its line and what was found instead', async () => {
    const path = file('late.world', takeover.replace('within 3 s', 'within 1 s'));
    const { code, stdout } = await runHere(['world', path]);
    expect(stdout).toContain(`${path}:12: does not hold: within 1 s: r2 told takeover`);
    expect(stdout).toContain('at 6 s: r2 told it 0 times');
    expect(code).toBe(ExitCode.failure);
  });

  test('exit code 2 if the file is wrong, with the place, what was expected and what was given', async () => {
    const path = file('wrong.world', takeover.replace('kill r1', 'kil r1'));
    const { code, stdout, stderr } = await runHere(['world', path]);
    const shown =
      "10:9: expected a verb, 'views', 'not' or the name of a component, got 'kil'; did you mean 'kill'?";
    expect(stderr).toBe(`rserpool: ${path}:${shown}`);
    expect(stdout).toBe('');
    expect(code).toBe(ExitCode.usage);
  });
});

test.each([
  ['CR line ends', first.replaceAll('\n', '\r')],
  ['a byte order mark', `\ufeff${first}`],
  ['UTF-16 and CRLF', Buffer.from(`\ufeff${first.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('a file with %s is read whole', async (_, content) => {
  const { code, stdout } = await runHere(['world', file('saved.world', content)]);
  expect(stdout).toMatch(/^An element registers: all 2 conditions hold/);
  expect(code).toBe(ExitCode.ok);
});

test('a file in Latin-1 is rejected', async () => {
  const path = file('latin.world', Buffer.from(`${first}about Köln`, 'latin1'));
  expect(await runHere(['world', path])).toEqual({
    code: ExitCode.usage,
    stdout: '',
    stderr: `rserpool: ${path} is not valid UTF-8. Save it as UTF-8`,
  });
});

test('a file without a condition gives its trace and capture, but never passes', async () => {
  const path = file('unchecked.world', `${first.replaceAll(/^within.*\n/gm, '')}at 1 s: end`);
  const capture = join(folder, 'unchecked.pcapng');
  const { code, stdout, stderr } = await runHere(['world', path, '--trace', '--capture', capture]);
  expect(stdout).toContain('e1 > r1 asap registration');
  expect(stdout).not.toContain('conditions hold');
  expect([...decodeCapture(readFileSync(capture))].map(({ type }) => type)).toContain('registration');
  expect(stderr).toContain(`${path}: the scenario has no condition, so nothing was checked`);
  expect(code).toBe(ExitCode.usage);

  const json = await runHere(['world', path, '--json']);
  expect(JSON.parse(json.stdout)).toMatchObject({ held: false, conditions: 0 });
  expect(json.code).toBe(ExitCode.usage);
});

test('--json, --seed and --fidelity; standard input', async () => {
  const cli = new CliProcess(['world', '-', '--json', '--seed', '7', '--fidelity', 'rsplib']);
  cli.input(first);
  cli.endInput();
  const { code, stdout } = await cli.end();
  expect(JSON.parse(stdout)).toMatchObject({
    file: '-',
    title: 'An element registers',
    held: true,
    seed: 7,
    fidelity: 'rsplib',
    failures: [],
    conditions: 2,
  });
  expect(code).toBe(ExitCode.ok);
});

test('a missing file, and raw bytes in a world of typed messages, are wrong usage', async () => {
  const absent = await runHere(['world', join(folder, 'absent.world')]);
  expect(absent.stderr).toContain('cannot read');
  expect(absent.code).toBe(ExitCode.usage);
  const bytes = await runHere([
    'world',
    file('b.world', `${first}client c1\nat 5 s: send c1 to r1: bytes asap 0f000004`),
  ]);
  expect(bytes.stderr).toContain('bytes can only be sent with the fidelity rfc or rsplib, got typed');
  expect(bytes.code).toBe(ExitCode.usage);
});

test.skipIf(lacks(missingProgram('tshark')))(
  '--capture writes what Wireshark reads, with the names of the hosts',
  async () => {
    const capture = join(folder, 'takeover.pcapng');
    const { code } = await runHere(['world', file('captured.world', takeover), '--capture', capture]);
    expect(code).toBe(ExitCode.ok);
    const frames = new Set<number>();
    for (const { frame, protocol, type } of decodeCapture(readFileSync(capture))) {
      expect(type).not.toBe('malformed');
      if (protocol === 'asap' || protocol === 'enrp') frames.add(frame);
    }
    expect(frames.size).toBeGreaterThan(30);
    const options = [
      '-N',
      'n',
      '-o',
      'sctp.checksum:CRC 32c',
      '-T',
      'fields',
      '-e',
      'frame.number',
      '-e',
      'ip.src_host',
    ];
    const dissected = (filter: string): string[] => {
      const { stdout } = spawnSync('tshark', ['-r', capture, ...options, '-Y', filter], { encoding: 'utf8' });
      return stdout.split('\n').slice(0, -1);
    };
    const lines = dissected('asap || enrp').map((line) => line.split('\t'));
    expect(lines.map(([frame]) => Number(frame))).toEqual([...frames]);
    expect(new Set(lines.map(([, name]) => name))).toEqual(new Set(['r1', 'r2', 'e1']));
    expect(dissected('_ws.malformed || sctp.checksum.status != 1')).toEqual([]);
  },
);
