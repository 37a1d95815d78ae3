import { expect, test } from 'vitest';
import { connect } from '../src/index.ts';
import { TestProcess } from './process.ts';
import { startRegistrar } from './world.ts';

test.each([
  ['once', 7],
  ['on', 7],
  ['polite', 'SIGTERM'],
])(
  "after SIGTERM the call ends, and another listener ('%s') decides how the process does",
  async (neighbour, end) => {
    const registrars = [(await startRegistrar({ timers: {} })).asapAddress];
    const server = new TestProcess('terminated-server', { registrars, neighbour });
    await server.report();
    await using bank = connect<{ pay(): string }>('Bank', { registrars });
    expect(await bank.pay()).toBe('paid');
    expect(await server.ended).toBe(end);
  },
);
