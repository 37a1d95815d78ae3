import { poolHandle } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { AccessRules } from '../../src/access/access-rules.ts';

const rules = new AccessRules(`version 1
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
  ['a operate\rb server orders', 'line 2: expected IDENTITY registrar'],
  ['a serve', 'line 1: expected IDENTITY'],
  ['a: serve orders', 'line 1: expected IDENTITY'],
  ['a operate orders', 'line 1: expected IDENTITY'],
  ['* use orders', 'not *'],
  ['a use orders\0', 'invisible'],
  ['a use *-eu', '* only at the end'],
  ['a use "my pool', 'double quotes'],
  ['a use “my pool”', 'double quotes'],
])('%j is refused', (text, message) => {
  expect(() => new AccessRules(text)).toThrow(message);
});
