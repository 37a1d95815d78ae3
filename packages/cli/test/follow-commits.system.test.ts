import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';
import { decodePingPong, encodePingPong } from '@rserpool/wire';
import { PoolElement } from 'rserpool';
import type { ServedSession } from 'rserpool';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';

let asap = '';
beforeAll(async () => void ({ asap } = await startRegistrar()));
afterAll(endAll);

const eventsIn = (stdout: string): Record<string, unknown>[] =>
  stdout.split('\n').map((line) => JSON.parse(line) as Record<string, unknown>);

describe.for(['tcp', 'sctp-udp'] as const)('with servers that have commits, over %s', (transport) => {
  /** @returns the arguments of a client of the pool */
  async function startPool(
    name: string,
    serve: (session: ServedSession) => Promise<void>,
  ): Promise<string[]> {
    const pool = `${name}-${transport}`;
    const registrar = asap.replace(/.*:\/\//, '');
    for (let count = 0; count < 2; count++) {
      const options = {
        pool,
        transport,
        registrars: [registrar],
        commits: true,
        serve,
        log: () => undefined,
      };
      const server = await PoolElement.register(options);
      onTestFinished(() => server[Symbol.asyncDispose]());
    }
    return ['--registrar', registrar, '--pool', pool, '--json'];
  }

  test.for([1, 5_000])('terminal sends each of %i lines once, in order', async (count) => {
    const served: string[] = [];
    const pool = await startPool(`echo-${count}`, async (session) => {
      for await (const message of session) {
        served.push(message.text());
        await session.commit(message, { reply: message.data });
      }
    });
    const lines = Array.from({ length: count }, (_, index) => `line ${index}`);
    const { code, stdout, stderr } = await runCli(['terminal', ...pool], lines.join('\n'));
    expect({ code, stderr, served }).toEqual({ code: ExitCode.ok, stderr: '', served: lines });
    expect(eventsIn(stdout).map(({ text }) => text)).toEqual(lines);
  });

  test('terminal delivers a line that gets no reply, also without waiting', async () => {
    const served: string[] = [];
    const pool = await startPool('discard', async (session) => {
      for await (const message of session) {
        served.push(message.text());
        await session.commit(message);
      }
    });
    const end = await runCli(['terminal', '--wait', '0', ...pool], 'one');
    expect({ ...end, served }).toEqual({ code: ExitCode.ok, stdout: '', stderr: '', served: ['one'] });
  });

  test('terminal prints what a server sends before the first line', async () => {
    const pool = await startPool('greeting', async (session) => {
      await session.send('welcome');
      for await (const message of session) await session.commit(message, { reply: 'thanks' });
    });
    const terminal = new CliProcess(['terminal', ...pool]);
    await terminal.line('welcome');
    terminal.input('one\n');
    await terminal.line('thanks');
    terminal.endInput();
    expect(await terminal.end()).toMatchObject({ code: ExitCode.ok, stderr: '' });
  });

  test('ping gets one reply to each ping, also across a failover', async () => {
    let hasFailed = false;
    const pool = await startPool('ping', async (session) => {
      for await (const message of session) {
        const decoded = decodePingPong(message.data);
        if (!decoded.ok) throw new Error('not a ping');
        const { messageNumber, data } = decoded.message;
        if (messageNumber === 3n && !hasFailed) {
          hasFailed = true;
          session.abort();
          return;
        }
        const reply = encodePingPong({ type: 'pong', messageNumber, replyNumber: messageNumber, data });
        await session.commit(message, { reply });
      }
    });
    const { code, stdout } = await runCli(['ping', '--count', '6', '--interval', '20ms', ...pool]);
    expect(code).toBe(ExitCode.ok);
    expect(eventsIn(stdout).at(-1)).toMatchObject({ sent: 6, answered: 6, duplicated: 0, failovers: [{}] });
  });
});
