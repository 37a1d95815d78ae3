import { expect, test } from 'vitest';
import { callMessage, readReply } from '../../src/call-messages.ts';
import { ResultPacker } from '../../src/server/result-packer.ts';
import { shortMessage } from '../../src/short-heads.ts';

const listOf = <Item>(length: number, itemOf: (id: number) => Item) =>
  Array.from({ length }, (_, id) => itemOf(id));
const rows = listOf(20, (id) => ({ id, at: new Date(id) }));

/** How many results go without an attempt, before rows are packed again. */
function pauseOf(packer: ResultPacker, method: string): number {
  let results = 0;
  while (packer.pack(method, rows) === undefined) results++;
  return results;
}

test.each([
  ['cannot be packed', new Map()],
  ['gains nothing', { ok: true }],
  ['is a dictionary', Object.fromEntries(listOf(100, (id) => [`user ${id}`, { id, name: 'Ann', age: 30 }]))],
  ['has integer keys', listOf(100, (id) => ({ at: new Date(id), stars: { 1: id, 5: id } }))],
  ['is mostly text beyond ASCII', listOf(100, (id) => ({ id, body: '😀'.padEnd(400) }))],
])('a result that %s pauses only its own method', (_, result) => {
  const packer = new ResultPacker();
  packer.pack('odd', result);
  expect([pauseOf(packer, 'other'), pauseOf(packer, 'odd'), pauseOf(packer, 'odd')]).toEqual([0, 1, 0]);
});

test('records with optional properties are worth packing, although they have many shapes', () => {
  const names = listOf(8, (bit) => `field${bit}`);
  const events = listOf(1_500, (id) =>
    Object.fromEntries(names.filter((_, bit) => (id >> bit) % 2 === 1).map((name) => [name, id])),
  );
  const packer = new ResultPacker();
  packer.pack('events', events);
  expect(pauseOf(packer, 'events')).toBe(0);
});

test('pauses double up to 255 results', () => {
  const packer = new ResultPacker();
  const attempts = Array.from({ length: 800 }, (_, index) => index).filter(
    () => packer.pack('odd', {}) !== undefined,
  );
  expect(attempts).toEqual([0, 2, 6, 14, 30, 62, 126, 254, 510, 766]);
});

test('the pauses of at most 1,024 methods are kept', () => {
  const packer = new ResultPacker();
  for (let index = 0; index <= 1_024; index++) packer.pack(`method ${index}`, {});
  expect([pauseOf(packer, 'method 0'), pauseOf(packer, 'method 1024')]).toEqual([0, 1]);
});

test('a packed result travels with either form of a head, and with a cookie', () => {
  const head = { type: 'result', id: 7, state: 2, isPacked: true } as const;
  const data = new ResultPacker().pack('list', rows);
  const cookie = Uint8Array.of(1, 2, 3);
  for (const message of [shortMessage(head, data, cookie), callMessage(head, data, cookie)])
    expect(message && readReply(message)).toMatchObject({ head: { id: 7, state: 2 }, value: rows, cookie });
});
