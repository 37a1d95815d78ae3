import { poolHandle } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { AccessRules } from '../../src/access/access-rules.ts';

const rulesOf = (text: string): AccessRules => new AccessRules(text.split('\n'));

const rules = rulesOf(`version 1
# a comment
east registrar
  shop\tserve orders, carts-*  # indented, with a tab
shop use payments
"Front End" use "Größe #1"
spiffe://example.org/admin operate
`);

test.each([
  ['east', 'registrar', undefined, true],
  ['east', 'operate', undefined, false],
  ['East', 'registrar', undefined, false],
  ['shop', 'serve', 'orders', true],
  ['shop', 'serve', 'orders2', false],
  ['shop', 'serve', 'carts-eu', true],
  ['shop', 'serve', 'carts', false],
  ['shop', 'serve', 'indented', false],
  ['shop', 'serve', 'payments', false],
  ['shop', 'use', 'payments', true],
  ['shop', 'use', 'orders', false],
  ['Front End', 'use', 'Größe #1', true],
  ['spiffe://example.org/admin', 'operate', undefined, true],
  ['constructor', 'use', 'orders', false],
  [undefined, 'use', 'orders', false],
] as const)('%s %s %s: %s', (identity, role, pool, isAllowed) => {
  expect(rules.denial(identity, role, pool && poolHandle(pool)) === undefined).toBe(isAllowed);
});

test.each([
  ['# nothing\n', 'expected at least one rule'],
  ['version 2\na operate', 'line 1: expected version 1'],
  ['a operate\nb server orders', 'line 2: expected IDENTITY registrar'],
  ['a serve', 'line 1: expected IDENTITY'],
  ['a: serve orders', 'line 1: expected IDENTITY'],
  ['a operate orders', 'line 1: expected IDENTITY'],
  ['* use orders', 'not *'],
  ['a advertise', 'line 1: expected IDENTITY'],
  ['match * use orders', 'not *'],
  ['match *.* use orders', 'more than * and dots'],
  ['match **.example.org use orders', 'at most one *'],
  ['match spiffe://example.org/a/** use orders', 'at most one *'],
  ['match spiffe://*.org/web use orders', 'only in the path'],
  ['match *://example.org/web use orders', 'only in the path'],
  ['match web.example.org use orders', "a pattern with * after 'match'"],
  ['a use orders\0', 'invisible'],
  ['a use *-eu', '* only at the end'],
  ['a use "my pool', 'double quotes'],
  ['a use “my pool”', 'double quotes'],
])('%j is refused', (text, message) => {
  expect(() => rulesOf(text)).toThrow(message);
});

test.each([
  [
    '*.shop.svc',
    ['a.shop.svc', 'Orders_7-b.shop.svc'],
    ['shop.svc', '.shop.svc', 'a.b.shop.svc', 'a.shopxsvc'],
  ],
  [
    '*.shop.svc',
    [],
    ['a.shop.svc.evil', 'a.SHOP.svc', 'x@a.shop.svc', 'spiffe://a.shop.svc', 'a.shop.svc\n'],
  ],
  ['web-*.*.svc', ['web-1.shop.svc'], ['web-.shop.svc', 'xweb-1.shop.svc', 'web-1.svc']],
  ['web(*)+', ['web(1)+'], ['web1', 'web(*)+']],
  [
    'spiffe://td/ns/*/sa/web',
    ['spiffe://td/ns/shop/sa/web', 'spiffe://td/ns/v1.2/sa/web'],
    ['spiffe://td/ns/a/b/sa/web', 'spiffe://td/ns/../sa/web', 'spiffe://td/ns/a%2Fb/sa/web'],
  ],
  ['spiffe://td/*', ['spiffe://td/a'], ['spiffe://td/', 'spiffe://td/a/b', 'spiffe://td.evil/a']],
])('match %s admits %j, but not %j', (pattern, admitted, others) => {
  const matching = rulesOf(`match ${pattern} operate`);
  expect([...admitted, ...others].filter((name) => matching.allows(name, 'operate'))).toEqual(admitted);
});

test('an identity gets the rules of its name and of all patterns that fit', () => {
  const all = rulesOf('match *.svc serve a\nweb.svc serve b\nmatch web.* serve c\nmatch *.svc serve d');
  expect([all.servedBy('web.svc'), all.servedBy('db.svc')]).toEqual([
    ['b', 'a', 'd', 'c'],
    ['a', 'd'],
  ]);
  expect([all.identities, all.identityPatterns]).toEqual([['web.svc'], ['*.svc', 'web.*']]);
});

test("without 'match' a * is part of a name, and 'match' can be a name", () => {
  const literal = rulesOf('*.example.org operate\nmatch use *');
  expect(literal.allows('*.example.org', 'operate')).toBe(true);
  expect(literal.denial('a.example.org', 'operate')).toContain("a pattern needs 'match' before it");
  expect(literal.allows('match', 'use', poolHandle('orders'))).toBe(true);
});

test.each([
  ['uri spiffe://example.org/ns/*/sa/web', 'URI:spiffe://example.org/ns/shop/sa/web', true],
  ['uri spiffe://example.org/*', 'URI:spiffe://example.org/a/b', false],
  ['uri spiffe://example.org/web', 'URI:spiffe://example.org/Web', false],
  ['dns *.shop.svc', 'DNS:Web.SHOP.svc', true],
  ['dns *.shop.svc', 'DNS:*.shop.svc', true],
  ['dns web.shop.svc', 'DNS:*.shop.svc', false],
  ['dns *.shop.svc', 'DNS:a.b.shop.svc', false],
  ['dns web', 'URI:web', false],
  ['dns registrar', 'DNS:registrar', true],
  ['match *.shop.svc', 'DNS:web.shop.svc', false],
])('%s admits the alternative name %s: %s', (start, name, isAllowed) => {
  const peer = { identity: 'web', names: ['DNS:first', name] };
  expect(rulesOf(`${start} use orders`).allows(peer, 'use')).toBe(isAllowed);
});

test("identities may be called 'dns' and 'uri'", () => {
  const old = rulesOf('dns use registrar\ndns operate\nuri serve use orders');
  expect([old.identities, old.judgesNames]).toEqual([['dns', 'uri'], false]);
});

test.each([
  'uri web.svc',
  'uri URI:spiffe://a/b',
  'uri spiffe://*/b',
  'dns spiffe://a/b',
  'dns *',
  'dns *.*',
])('%s is refused', (start) => {
  expect(() => rulesOf(`${start} use orders`)).toThrow('line 1: expected');
});
