// node client.mjs REGISTRAR...: counts until its input ends, and dies of any error or wrong answer.
import { deepEqual, equal } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool';

const registrars = process.argv.slice(2);
const counters = connect('counters', { registrars });
const doublers = connect('doublers', { registrars });
process.stdin.resume();

async function count(note, index) {
  const counter = counters.session();
  let server;
  for (let expected = 1; !process.stdin.readableEnded; expected++) {
    const { name, ...state } = await counter.add(expected === 1 ? { note } : {});
    deepEqual(state, { count: expected, note });
    equal(await doublers.double({ value: expected }), 2 * expected);
    if (name !== server) console.log(`session ${index} at ${name}`);
    server = name;
    await sleep(10);
  }
}

// A small state travels whole, a large one as joined cookies.
await Promise.all(['small', 'größer '.repeat(500)].map(count));
await Promise.all([counters.close(), doublers.close()]);
