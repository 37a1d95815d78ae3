import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { loadPolicyModule } from '../src/policy-module.ts';
import { readPolicySource } from '../src/policy-parameters.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-policy-'));
afterAll(() => rmSync(folder, { recursive: true }));

const rest = 'type: 0x80000001, accepts: () => true, createOrder() {}';
const declared = "export const parameters = { choices: 2, isSticky: false, mode: 'a', spare: 0 };";
const files = {
  'plain.mjs': `export default { name: 'plain', ${rest} };`,
  'made.mjs': `${declared} export default ({ choices, isSticky, mode }) => ({ name: JSON.stringify([choices, isSticky, mode]), ${rest} });`,
  'undeclared.mjs': `export default ({ choices }) => ({ name: 'undeclared', ${rest} });`,
  'named.mjs': `export const { name, type, accepts, createOrder } = { name: 'named', ${rest} };`,
  'compiled.cjs': `exports.__esModule = true; exports.parameters = { n: 1 }; exports.default = ({ n }) => ({ name: 'n' + n, ${rest} });`,
  'common.cjs': `module.exports = Object.assign(({ n }) => ({ name: 'n' + n, ${rest} }), { parameters: { n: 1 } });`,
};
for (const [name, code] of Object.entries(files)) writeFileSync(join(folder, name), code);

test.each([
  ['plain.mjs', 'plain'],
  ['made.mjs', '[2,false,"a"]'],
  ['made.mjs:mode=7:choices=1e1:isSticky=true', '[10,true,"7"]'],
  ['named.mjs', 'named'],
  ['compiled.cjs:n=2', 'n2'],
  ['common.cjs:n=3', 'n3'],
])('%s gets its parameters in the types of their defaults', async (source, name) => {
  expect((await loadPolicyModule(join(folder, source))).name).toBe(name);
});

test.each([
  ['made.mjs:choises=3', "unknown parameter 'choises': expected choices"],
  ['made.mjs:choices=three', "choices: expected a number, got 'three'"],
  ['made.mjs:isSticky=no', "isSticky: expected true or false, got 'no'"],
  ['made.mjs:spare=1', 'spare is not used'],
  ['made.mjs:choices=1:choices=2', 'expected choices only once'],
  ['made.mjs:3', 'made.mjs:NAME=VALUE'],
  ['made.mjs?choices=3', 'made.mjs:NAME=VALUE'],
  ['made.mjs:choices=', 'made.mjs:NAME=VALUE'],
  ['plain.mjs:choices=3', 'it takes no parameters'],
  ['undeclared.mjs:choices=3', 'the file lacks `export const parameters'],
])('%s is refused', async (source, text) => {
  await expect(loadPolicyModule(join(folder, source))).rejects.toThrow(text);
});

test.each([
  ['C:\\policies\\mine.mjs:a=1', 'C:\\policies\\mine.mjs'],
  ['/node.js:20/mine.mjs', '/node.js:20/mine.mjs'],
  ['mine.mjs:table=../other.js', 'mine.mjs'],
])('the path in %s is %s', (source, path) => {
  expect(readPolicySource(source).path).toBe(path);
});
