// What the browser client says about mistakes in its setup.
import { connect } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { type App, appOf, url } from '../web-app.ts';

test('a URL object opens the same session as its text', async () => {
  const { open, send, storage } = appOf(1);
  await open().session({ storage }).add('tea');
  expect(await connect<typeof App>(new URL(url), { fetch: send }).session({ storage }).add('cup')).toBe(2);
});

test('an asynchronous storage is rejected', async () => {
  const storage = { getItem: () => Promise.resolve(null) as never, setItem: () => undefined };
  await expect(appOf(1).open().session({ storage }).view()).rejects.toThrow('must be synchronous');
});

test('an invalid header is named', async () => {
  const pool = appOf(1).open({ headers: { tenant: '1', user: 'Łucja' } });
  await expect(pool.session().view()).rejects.toThrow("the value of 'user'");
});

test.each([
  [401, '{"error":{"code":401,"message":"Sign in"}}', 'Sign in', 401],
  [200, '<html>', 'not from a handler', 'http-200'],
])(
  'a foreign response with status %d keeps its own code, or gets its status',
  async (status, body, message, code) => {
    const pool = appOf(1).open({ fetch: () => Promise.resolve(new Response(body, { status })) });
    const call = pool.session().view();
    await expect(call).rejects.toThrow(message);
    await expect(call).rejects.toHaveProperty('code', code);
  },
);

test('a promise in place of a token is rejected', () => {
  const page = appOf(1).open();
  expect(() => page.session({ from: Promise.resolve('token') as never })).toThrow('must be of type string');
});

test('a text in place of the headers is rejected, and is not shown', () => {
  expect(() => appOf(1).open({ headers: 'Bearer secret' as never })).toThrow(
    /^the option 'headers' of connect must be of type object or function, got string$/,
  );
});
