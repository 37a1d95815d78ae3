import { inspect } from 'node:util';
import { connect, connect as connectBrowser, unfinished } from 'rserpool/browser';
import { expect, onTestFinished, test, vi } from 'vitest';
import { failureOf, url } from '../web-app.ts';
import { appOf } from './deprecated-world.ts';

function watchWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(console, 'warn').mockImplementation((text: string) => void warnings.push(text));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

test('`from` warns if it discards a stored unfinished call', async () => {
  const warnings = watchWarnings();
  const { open, storage, world } = appOf(1);
  const from = await open().session({ storage }).save();
  const app = open().session({ storage, from });
  world.isDown = true;
  await failureOf(app.checkOut('good'));
  await open()
    .session({ storage, from: await app.save() })
    .view();
  expect(warnings).toEqual([]);
  await open().session({ storage, from }).view();
  expect(warnings).toEqual([expect.stringContaining("'from' has replaced")]);
});

test('`from` rejects a promise of a token, and keeps the stored session', async () => {
  watchWarnings();
  const { open, storage } = appOf(1);
  const app = open().session({ storage });
  await app.add('a');
  const mistaken = open().session({ storage, from: app.save() as never });
  await expect(mistaken.add('b')).rejects.toThrow("expected the string from 'await session.save()'");
  expect(await app.add('c')).toBe(2);
});

test('`from` warns if it replaces a newer session, or is empty', async () => {
  const warnings = watchWarnings();
  const { open, storage } = appOf(1);
  const from = await open().session().save();
  const [first, second] = [open().session({ storage, from }), open().session({ storage, from })];
  const empty = () => open().session({ storage, from: '' });
  expect([await first.add('a'), await second.add('b'), await empty().add('c')]).toEqual([1, 1, 1]);
  expect(warnings).toEqual([
    expect.stringContaining('in the meantime'),
    expect.stringContaining('not a session token'),
  ]);
});

test('`unfinished` warns of a call in a token, which its method resumes', async () => {
  const warnings = watchWarnings();
  const { open, world } = appOf(1);
  const first = open().session();
  world.isDown = true;
  await failureOf(first.checkOut('good'));
  world.isDown = false;
  const second = open().session({ from: await first.save() });
  expect(await unfinished(second)).toBeUndefined();
  expect(warnings).toEqual([expect.stringContaining('has an unfinished call')]);
  expect(await second.checkOut('good')).toBe(await first.checkOut('good'));
});

test('a query in the URL causes a warning', () => {
  const warnings = watchWarnings();
  connect(`${url}?tenant=1`);
  expect(warnings).toEqual([expect.stringContaining('no query')]);
});

const marker = 'c0ffee';
const password = `pw-${marker}`;

test("the browser client's errors omit the credentials of its URL", async () => {
  const client = connectBrowser<{ hello(): string }>(`http://me:${password}@localhost/api?key=${marker}`, {
    fetch: () => Promise.resolve(new Response('', { status: 404 })),
  });
  await expect(client.hello()).rejects.toThrow('status 404 from http://[redacted]@localhost/api?[redacted]');
});

test('a text in place of the headers fails the call, and is not shown', async () => {
  const warnings = watchWarnings();
  const call = appOf(1)
    .open({ headers: password as never })
    .session()
    .view();
  await expect(call).rejects.toThrow('invalid headers');
  expect(inspect([await call.catch((error: unknown) => error), warnings])).not.toContain(marker);
});
