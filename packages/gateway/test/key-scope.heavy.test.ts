import { until } from '@rserpool/testkit/until';
import type { Call } from 'rserpool/rpc';
import { connect } from 'rserpool/rpc/browser';
import { expect, test } from 'vitest';
import { shopOf } from './front-door.ts';

class Payments {
  pay(_: number, call: Call): string {
    return call.key;
  }
}
const patient = { timeoutMs: 600_000, silenceTimeoutMs: 600_000 };
const clients = {
  browser: (url: string, cookie: string) =>
    connect<Payments>(url, { ...patient, headers: { cookie } }).pay(5, { key: '1' }),
  session: (url: string, cookie: string) =>
    connect<typeof Payments>(url, { ...patient, headers: { cookie } })
      .session()
      .pay(5, { key: '1' }),
  async json(url: string, cookie: string) {
    const headers = { cookie, 'content-type': 'application/json', 'idempotency-key': '1' };
    return (await fetch(`${url}/pay`, { method: 'POST', headers, body: '{"input":5}' })).text();
  },
};
const owner = () => 'ann';
const unstable = [expect.stringMatching(/headers: cookie\..*--caller-header cookie:sid.*'owner'/)];
const missing = [expect.stringContaining("lacks 'cookie:typo', which --caller-header names")];

test.each([
  ['browser', {}, [], 2, unstable],
  ['session', {}, [], 2, unstable],
  ['json', { owner }, [], 2, unstable],
  ['browser', { owner }, [], 1, []],
  ['browser', {}, ['cookie:sid'], 1, []],
  ['json', {}, ['cookie:typo'], 1, missing],
  ['browser', { owner }, ['cookie:typo'], 1, []],
  ['session', {}, ['cookie:typo'], 2, []],
] as const)(
  'a %s client, a service with %o and the caller headers %j: %i keys for a changing cookie',
  async (client, serving, callerHeaders, keyCount, expected) => {
    const { startGateway } = await shopOf(client === 'session' ? Payments : new Payments(), {
      methods: ['pay'],
      ...serving,
    });
    const warnings: unknown[] = [];
    const api = await startGateway({
      forwardHeaders: ['cookie'],
      callerHeaders,
      log(_level, event, fields) {
        if (/idempotency key|caller header/.test(event)) warnings.push(fields?.['text']);
      },
    });
    const keys = new Set<string>();
    for (const seen of [1, 2]) keys.add(await clients[client](`${api}/calls/shop`, `sid=ann; seen=${seen}`));
    expect(keys.size).toBe(keyCount);
    await until(() => expect(warnings).toEqual(expected));
  },
);
