import { expect, test } from 'vitest';
import { connect } from '../../src/index.ts';
import { TestProcess } from '../process.ts';
import { startRegistrar } from '../../../pool/test/world.ts';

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

test.each(['at once', 'emit', 'during the drain', 'as the drain ends'])(
  'a SIGTERM that the application sends again (%s) ends the process after the call',
  async (way) => {
    const registrars = [(await startRegistrar({ timers: {} })).asapAddress];
    const server = new TestProcess('signalled-again', { registrars, way, drainTimeoutMs: 100_000 });
    await server.report();
    await using bank = connect<{ pay(): string }>('Bank', { registrars, timeoutMs: 100_000 });
    expect(await bank.pay()).toBe('paid');
    expect(await server.ended).toBe('SIGTERM');
  },
);
