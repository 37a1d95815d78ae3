// node client.mjs REGISTRAR...: counts until its input ends, and dies of any error or wrong answer.
import { deepEqual, equal } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc';

const registrars = process.argv.slice(2);
const pools = ['counters', 'diaries', 'doublers'].map((pool) => connect(pool, { registrars }));
const [counters, diaries, doublers] = pools;
process.stdin.resume();

async function count([pool, note], index) {
  const counter = pool.session();
  let server, first;
  for (let expected = 1; !process.stdin.readableEnded; expected++) {
    const { name, ...state } = await counter.add(expected === 1 ? { note } : {});
    first ??= state;
    deepEqual(state, { ...first, count: expected, note });
    equal(await doublers.double({ value: expected }), 2 * expected);
    if (name !== server) console.log(`session ${index} at ${name}`);
    server = name;
    await sleep(15);
  }
}

// A small state travels whole, a large one as joined cookies.
const sessions = [
  [counters, 'small'],
  [counters, 'größer '.repeat(500)],
  [diaries, 'dated'],
];
await Promise.all(sessions.map(count));
await Promise.all(pools.map((pool) => pool.close()));
