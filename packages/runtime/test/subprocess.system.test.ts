import { expect, onTestFinished, test } from 'vitest';
import { Subprocess } from '../src/subprocess/subprocess.ts';

function node(script: string, options = {}): Subprocess {
  const child = new Subprocess([process.execPath, '-e', script], { name: 'child', ...options });
  onTestFinished(() => child.kill('SIGKILL'));
  return child;
}

test('lines can be taken out of order, and a reader of a missing one learns why the process ended', async () => {
  const child = node(`console.log('a\\nb'); console.error('no disk'); process.exitCode = 3`);
  const missing = child.stdout.find((line) => line === 'c');
  await expect(missing).rejects.toThrow('child has ended (exit code 3): a\nb\nno disk');
  expect(await child.stdout.take((line) => line === 'b')).toBe('b');
  expect(child.stdout.items).toEqual(['a']);
});

test('a process that only answers messages ends when it is disconnected', async () => {
  const child = node(`process.on('message', (number) => process.send(number + 1))`, { ipc: true });
  const givenUp = child.messages.take(() => true, AbortSignal.abort(new Error('too late')));
  await expect(givenUp).rejects.toThrow('too late');
  child.send(1);
  expect(await child.messages.take()).toBe(2);
  child.disconnect();
  expect(await child.ended).toEqual({ code: 0, signal: null });
});

test('a program that is not installed ends with the reason', async () => {
  const child = new Subprocess(['no-such-program']);
  await expect(child.stdout.take()).rejects.toThrow(/could not start.*ENOENT/);
  expect(await child.ended).toEqual({ code: null, signal: null });
});
