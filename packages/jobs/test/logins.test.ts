import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { readLogins } from '../src/ssh/logins.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-logins-'));
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

function file(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

test.each([
  ['host', { name: 'host', words: ['host'] }],
  ['4/ann@host:2222', { name: 'ann@host:2222', cpus: 4, words: ['-p', '2222', '-l', 'ann', 'host'] }],
  ['ann@lab.example@host', { name: 'ann@lab.example@host', words: ['-l', 'ann@lab.example', 'host'] }],
  ['[2001:db8::1]:22', { name: '[2001:db8::1]:22', words: ['-p', '22', '2001:db8::1'] }],
  ['2001:db8::1', { name: '2001:db8::1', words: ['2001:db8::1'] }],
  ['2/:', { name: ':', cpus: 2, words: [] }],
  [
    '2//bin/ssh -p 2 host',
    { name: '/bin/ssh -p 2 host', cpus: 2, command: '/bin/ssh -p 2', words: ['host'] },
  ],
  ['ssh -J a,,b\\,c host', { name: 'ssh -J a,b,c host', command: 'ssh -J a,b,c', words: ['host'] }],
])('the login %s', (text, login) => {
  expect(readLogins([text], [])).toEqual([login]);
});

test('a host that is named twice is one host', () => {
  expect(readLogins(['2/a, b\nc', '4/a,a'], []).map(({ name, cpus }) => [name, cpus])).toEqual([
    ['a', 4],
    ['b', undefined],
    ['c', undefined],
  ]);
});

test.each([
  ['@web/host', /host groups are not supported/],
  ['ann:secret@host', / -S: passwords in logins are not supported; use a key$/],
  ['0/host', /at least 1 CPU/],
  ['node[1-4]', /expected a login/],
  ['-v', /expected a login/],
  ['a;b', /expected a login/],
  ['ssh host -p 22', /the host comes last/],
  ['host 4', /the host comes last/],
  [' , ', /at least one login/],
])('%s is refused', (text, message) => {
  expect(() => readLogins([text], [])).toThrow(message);
});

test('files may have comments, and be saved on any system', () => {
  const text = '\ufeff# the lab\r\n\r\n  4/one  # new, and fast\r\ntwo,:\r\n';
  for (const content of [text, Buffer.from(text, 'utf16le'), text.replaceAll('\n', '')])
    expect(readLogins([], [file('hosts', content)]).map(({ name }) => name)).toEqual(['one', 'two', ':']);
  expect(() => readLogins([], [file('mpi', 'one\ntwo slots=4\n')])).toThrow(/mpi, line 2: expected a login/);
  for (const content of [Buffer.from('one # Köln\n', 'latin1'), Buffer.from('one\n', 'utf16le')])
    expect(() => readLogins([], [file('hosts', content)])).toThrow(/hosts .*Save it as UTF-8/);
  expect(() => readLogins([], [join(folder, 'none')])).toThrow(/cannot read logins from/);
});

test("files are also looked for in GNU parallel's folder", () => {
  vi.stubEnv('PARALLEL_HOME', folder);
  file('sshloginfile', 'usual');
  file('lab-machines', 'lab');
  expect(readLogins(['..'], ['lab-machines']).map(({ name }) => name)).toEqual(['usual', 'lab']);
});
