// Plants a marker in the command's secret settings and files, and searches its output for it.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { Registrar, silent } from 'rserpool';
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { runHere } from './run-here.ts';

const marker = 'c0ffee';
const hexKey = `${marker.repeat(10)}0123`;
const password = `correct-horse-${marker}`;
const pem = `-----BEGIN PRIVATE KEY-----\n${marker}\n-----END PRIVATE KEY-----`;
const keyTexts = [hexKey, `1:${hexKey}`, pem, `${marker}Zk/Q9xLm2+Vb7RtYw4NpAs8Dg==`];

const folder = mkdtempSync(join(tmpdir(), 'rserpool-secrets-'));
afterAll(() => rmSync(folder, { recursive: true }));

// A gateway connects to its registrar before it reads its token.
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
afterAll(() => registrar.stop());
beforeEach(() => {
  vi.stubEnv('RSERPOOL_REGISTRAR', registrar.asapAddress);
  vi.stubEnv('RSERPOOL_LOG_LEVEL', 'error');
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

function fileWith(content: string | Uint8Array): string {
  const path = join(mkdtempSync(join(folder, 'file-')), 'content');
  writeFileSync(path, content);
  return path;
}

async function expectRejected(args: readonly string[], expected: string): Promise<void> {
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const { code, stdout, stderr } = await runHere(args);
  expect(inspect([stdout, stderr, warnings.mock.calls])).not.toContain(marker);
  expect(stderr).toContain(expected);
  expect(code).toBe(ExitCode.usage);
}

const gateway = ['gateway', 'shop', '--listen', '127.0.0.1:0'];

test.each([
  ['credential', ['serve', 'echo']],
  ['tls-ca', ['ping']],
  ['tls-psk-file', ['registrar']],
  ['tls-psk-identity', ['registrar', '--tls-psk-file', fileWith(`web:${hexKey}`)]],
  ['cookie-keys', ['serve', 'echo']],
  ['token-file', gateway],
  ['list-token-file', gateway],
  ['call-token-file', gateway],
  ['sticky-key-file', ['proxy', 'web', '--listen', '127.0.0.1:0', '--mode', 'http', '--sticky', 'insert']],
])('a secret in %s is not printed from a flag, a file or the environment', async (name, command) => {
  for (const secret of name.endsWith('-file') ? [...keyTexts, password] : keyTexts)
    await expectRejected([...command, `--${name}=${secret}`], name);
  for (const value of [pem, [hexKey], { value: password }])
    await expectRejected([...command, '--config', fileWith(JSON.stringify({ [name]: value }))], name);
  vi.stubEnv(`RSERPOOL_${name.toUpperCase().replaceAll('-', '_')}`, pem);
  await expectRejected(command, name);
});

test.each([
  [`token: [${password}]`, 'token: expected a value of type string, got an array of length 1'],
  [`token: ${marker}`, 'token: expected at least'],
  [`token: "${password}`, 'missing char at line 1'],
  [`token: ${password}\ntoken: again`, 'duplicate key at line 2, column 1'],
  [`token: *${password}`, 'an alias cannot be resolved'],
  [`token: !${password} short`, 'token: expected at least'],
  [`${hexKey}: 1`, 'unknown entry …'],
  [`listen:\n  token: ${password}`, 'listen: expected a value of type string, got an object'],
  [`- token: ${password}`, 'got an array'],
  [password, 'got a string'],
  [pem, 'got a string'],
])('the configuration file %j is not quoted', (content, expected) =>
  expectRejected(['dashboard', '--config', fileWith(content)], expected),
);

test.each([hexKey, `${hexKey}:01`, `${hexKey}:01\n${hexKey}:02`, `1:${marker}`, pem])(
  'the key file %j is not quoted',
  (content) => expectRejected(['serve', 'echo', '--cookie-keys', fileWith(content)], '--cookie-keys'),
);

test.each([
  ['config', ['registrar']],
  ['tls-psk-file', ['registrar']],
  ['cookie-keys', ['serve', 'echo']],
  ['token-file', gateway],
])('a file of --%s in another encoding is named, and not quoted', async (name, command) => {
  const windows1252 = fileWith(Buffer.from(`scope: Köln-${password}`, 'latin1'));
  await expectRejected(
    [...command, `--${name}`, windows1252],
    `${windows1252} is not valid UTF-8. Save it as UTF-8`,
  );
  const withoutMark = fileWith(Buffer.from(`1:${hexKey}`, 'utf16le'));
  await expectRejected([...command, `--${name}`, withoutMark], `${withoutMark} has NUL bytes`);
});

// A PEM file may have Latin-1 outside its blocks, so the missing block is the cause.
test('a file of --tls-ca in another encoding is named, and not quoted', async () => {
  const windows1252 = fileWith(Buffer.from(`scope: Köln-${password}`, 'latin1'));
  await expectRejected(
    ['ping', '--tls-ca', windows1252],
    `'${windows1252}': the file contains no certificate`,
  );
  const withoutMark = fileWith(Buffer.from(`1:${hexKey}`, 'utf16le'));
  await expectRejected(['ping', '--tls-ca', withoutMark], `${withoutMark} has NUL bytes`);
});

test.each([
  [[...gateway, `--token=${password}`], "unknown option '--token=…'"],
  [['sara', 'dispatcher', `--key=${password}`], "unknown option '--key=…'"],
  [['registrar', '--tls', pem], 'unknown option'],
  [['registrar', '--tls', hexKey], 'too many arguments'],
])('the arguments %j are not quoted', expectRejected);
