import { expect, test } from 'vitest';
import { startRegistrar } from '../../../pool/test/world.ts';
import { connect } from '../../src/index.ts';
import { TestProcess } from '../process.ts';

const cleanedUp = 7;

test.each([
  ['none', {}, 'SIGTERM'],
  ['none', { drainsFirst: true }, 'SIGTERM'],
  ['cleans up', {}, cleanedUp],
  ['counts listeners, and cleans up', {}, cleanedUp],
  ['sends the signal again', {}, 'SIGTERM'],
  ['none', { exitAfterDrain: true }, 'SIGTERM'],
  ['waits for the others', { exitAfterDrain: true }, 143],
  ['ends the process if it is alone', { exitAfterDrain: true }, 143],
  ['cleans up after the drain', { exitAfterDrain: false }, cleanedUp],
  ['cleans up after the drain', { exitAfterDrain: true, secondServer: { exitAfterDrain: false } }, cleanedUp],
])(
  'after SIGTERM the call ends, and with a listener that %s and %o the process ends with %s',
  async (neighbour, options, end) => {
    const registrars = [(await startRegistrar({ timers: {} })).asapAddress];
    const server = new TestProcess('rpc-shutdown', { registrars, neighbour, ...options });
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
