import { lacks, missingPosix } from '@rserpool/testkit/needs';
import { describe, expect, test } from 'vitest';
import { outputOf, runProcess, runProcessSync, startProcess } from '../src/subprocess/child-process.ts';

const built = (name: string): string => new URL(`../dist/subprocess/${name}.js`, import.meta.url).href;

describe.skipIf(lacks(missingPosix('sh')))('child processes', () => {
  test('a result has the exit code and both outputs', async () => {
    const args = ['-c', 'cat; echo wrong >&2; exit 3'];
    const result = { exitCode: 3, signal: null, stdout: 'grüß', stderr: 'wrong\n' };
    expect(await runProcess('sh', args, { input: 'grüß' })).toEqual(result);
    expect(runProcessSync('sh', args, { input: 'grüß' })).toEqual(result);
  });

  test('a failure says why, also without a word of the program', async () => {
    await expect(outputOf('sh', ['-c', 'echo wrong >&2; false'])).rejects.toThrow(/false: wrong$/);
    await expect(outputOf('sh', ['-c', 'exit 3'])).rejects.toThrow(/: exit code 3$/);
    await expect(outputOf('sh', ['-c', 'kill -9 $$'])).rejects.toThrow(/: ended by SIGKILL$/);
    await expect(outputOf('sleep', ['600'], { timeoutMs: 10 })).rejects.toThrow('took more than 10 ms');
  });

  test('input that nobody reads is no error', async () => {
    const input = 'x'.repeat(2 ** 22);
    expect(await outputOf('echo', ['done'], { input })).toBe('done\n');
    expect(runProcessSync('echo', ['done'], { input }).stdout).toBe('done\n');
  });

  test('errors of the start reject, whether Node emits or throws them', async () => {
    await expect(startProcess('no-such-program', [])).rejects.toMatchObject({ code: 'ENOENT' });
    await expect(startProcess('true', ['x'.repeat(2 ** 22)])).rejects.toMatchObject({ code: 'E2BIG' });
    expect(() => runProcessSync('no-such-program', [])).toThrow('ENOENT');
  });

  test('without descriptors a start fails, and later it works', async () => {
    const program = `
      import { closeSync, openSync } from 'node:fs';
      import { outputOf, startProcess } from '${built('child-process')}';
      import { Subprocess } from '${built('subprocess')}';
      console.log('begins');
      const taken = [];
      try { for (;;) taken.push(openSync('/dev/null')); } catch {}
      console.log(await startProcess('true', []).catch(({ code }) => code));
      const child = new Subprocess(['true']);
      await child.write('lost');
      console.log(JSON.stringify(await child.ended), child.stderr.items[0]);
      taken.forEach((fd) => closeSync(fd));
      console.log(await outputOf('echo', ['works']));`;
    const limited = ['-c', 'ulimit -n 128; exec "$@"', 'sh', process.execPath, '--input-type=module'];
    expect(await outputOf('sh', [...limited, '-e', program])).toBe(
      'begins\nEMFILE\n{"code":null,"signal":null} spawn true EMFILE\nworks\n\n',
    );
  });
});
