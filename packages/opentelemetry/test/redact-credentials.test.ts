import { expect, test } from 'vitest';
import { redactCredentials as redactInLogs } from '../../pool-engine/src/redact-credentials.ts';
import { redactCredentials as redactInSpans } from '../src/redact-credentials.ts';

test.each([
  ['GET https://pay.example/v1?key=secret failed', 'GET https://pay.example/v1?[redacted] failed'],
  ['postgres://me:p@ss@db/shop', 'postgres://[redacted]@db/shop'],
  ['"Bearer sk_live_1" is invalid', '"Bearer [redacted]" is invalid'],
  ['Basic bWU6cHc=', 'Basic [redacted]'],
  ['-----BEGIN EC PRIVATE KEY-----\nMHc\n-----END', '-----BEGIN EC PRIVATE KEY-----[redacted]-----END'],
  ['Bearer token missing', 'Bearer token missing'],
  ['at file:///app/@shop/a.js?v=1:2:3', 'at file:///app/@shop/a.js?[redacted]:2:3'],
  ['Failed to parse URL from /v1/pay?api_key=secret', 'Failed to parse URL from /v1/pay?[redacted]'],
  [
    'https://a.example/?q=two words&key=secret failed',
    'https://a.example/?[redacted] words&[redacted] failed',
  ],
  ['postgres://me:se/cret@db/shop', 'postgres://[redacted]@db/shop'],
  ['http://cdn.example:8080/@shop/a.js', 'http://cdn.example:8080/@shop/a.js'],
  ['Bearer 1|secret', 'Bearer [redacted]'],
  ['authorization: bearer s3cret', 'authorization: bearer [redacted]'],
])('spans and logs show %j as %j', (text, expected) => {
  expect(redactInSpans(text)).toBe(expected);
  expect(redactInLogs(text)).toBe(expected);
});
