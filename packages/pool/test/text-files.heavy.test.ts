import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@rserpool/testkit/until';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { testCertificate, testKey } from '../../transport/test/support/test-certificate.ts';
import { readAccessFile } from '../src/security/credential.ts';
import { readTextFile } from '../src/security/text-file.ts';
import { readTlsFiles } from '../src/security/tls-files.ts';
import { WatchedFiles } from '../src/security/watched-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-text-'));
afterAll(() => rmSync(folder, { recursive: true }));

function fileWith(content: string | Uint8Array): string {
  const path = join(mkdtempSync(join(folder, 'file-')), 'content');
  writeFileSync(path, content);
  return path;
}

test.each(['\n', '\r\n', '\r'])('a secret of two lines is the same with the line end %j', (end) => {
  expect(readTextFile('key', fileWith(`first${end}second${end}`))).toBe('first\nsecond\n');
});

test('an access file can have U+FFFD in a name, and CR ends a comment and a rule', () => {
  const rules = readAccessFile(fileWith('# rules\ra use x\rb\ufffd use y\r'));
  expect(rules.identities).toEqual(['a', 'b\ufffd']);
});

test('a reload keeps the last good text, and logs each new cause once', async () => {
  const path = fileWith('Köln\r\n');
  const logged: unknown[] = [];
  const file = new WatchedFiles(
    (read) => read('key', path),
    (_level, event, fields) => void logged.push(fields?.['text'] ?? event),
  );
  onTestFinished(() => file.close());
  file.followHangUps();
  const untilLogged = (count: number): Promise<void> =>
    until(() => expect([process.emit('SIGHUP'), logged.length]).toEqual([true, count]));

  rmSync(path);
  await untilLogged(1);
  writeFileSync(path, 'Zürich\n', 'latin1');
  await untilLogged(2);
  expect([file.value, file.isBroken]).toEqual(['Köln\n', true]);

  writeFileSync(path, '\ufeffZürich\r\n', 'utf16le');
  await untilLogged(3);
  expect([file.value, file.isBroken]).toEqual(['Zürich\n', false]);
  expect(logged).toEqual([
    expect.stringContaining('ENOENT'),
    `[invalid-argument] key: ${path} is not valid UTF-8. Save it as UTF-8; the last good files stay in use`,
    'files reloaded',
  ]);
});

test('a PEM file may have Latin-1 around its blocks, also after a renewal', async () => {
  const exported = (name: string): Buffer =>
    Buffer.from(`friendlyName: ${name}\n${testCertificate}\n${testKey}`, 'latin1');
  const path = fileWith(exported('Müller'));
  const events: string[] = [];
  const files = new WatchedFiles(
    (read) => readTlsFiles({ certificate: path, key: path, ca: path }, String, read),
    (_level, event) => void events.push(event),
  );
  onTestFinished(() => files.close());
  expect(files.value.server?.cert).toContain(testCertificate.trim());

  writeFileSync(path, exported('Müller GmbH'));
  await until(() => expect(events).toEqual(['files reloaded']));
  expect(files.value.server?.cert).toContain('ller GmbH');
});

test('an invalid byte inside a PEM block is rejected', () => {
  const ca = fileWith(Buffer.from(testCertificate.replace(/\n.{10}/, '$&ü'), 'latin1'));
  expect(() => readTlsFiles({ ca }, String)).toThrow('ca: expected PEM certificates');
});
