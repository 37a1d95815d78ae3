// Generates programs against the public message API, and compares what they observe with a list of what was sent.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { bufferReuser, numberOf, readerPlan, readAll, sizes } from '../../../test/message-programs.ts';
import { until } from '@rserpool/testkit/until';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { preSharedKeyTls, silent } from '../src/index.ts';
import type { ServedSession } from '../src/index.ts';
import { newUser, startElement, startRegistrar } from './world.ts';

const key = randomBytes(32);
const timing = { closeTimeoutMs: 60_000, heartbeatTimeoutMs: 60_000 };
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

const uploads = fc.record({
  sizes,
  reader: readerPlan,
  awaitsSends: fc.boolean(),
  replies: fc.boolean(),
  end: fc.constantFrom('close', 'close', 'abort'),
});

const failovers = fc.record({
  listenerDelayMs: fc.option(fc.nat(10)),
  steps: fc.array(fc.constantFrom('add', 'add', 'failover', 'abort', 'close'), { maxLength: 8 }),
});

describe.each([
  ['SCTP', { transport: 'sctp-udp' }],
  ['TCP', { transport: 'tcp' }],
  ['TLS', { tls: preSharedKeyTls({ identity: 'test', key, keyOf: () => key }) }],
] as const)('over %s', (_name, transport) => {
  /** Each program has its own `serve`, and one session. */
  async function startPool() {
    const network = { ...transport, timing, log: silent };
    const registrar = await startRegistrar(network);
    let serve: (session: ServedSession) => Promise<void>;
    for (const elementId of [1, 2])
      await startElement([registrar], { ...network, elementId, serve: (session) => serve(session) });
    const user = newUser([registrar], network);
    return (program: typeof serve) => {
      serve = program;
      return user.openSession('TestPool', {
        retryDelayMs: { min: 1, max: 5 },
        orderFailoverEvents: true,
        maxDeliveryAttempts: 100,
      });
    };
  }

  test('an upload arrives in order before its end, or the client learns what is missing', async () => {
    const open = await startPool();
    await fc.assert(
      fc.asyncProperty(uploads, async (plan) => {
        const seen: unknown[] = [];
        let endReason: string | undefined;
        const session = await open(async (served) => {
          served.on('end', () => seen.push('end'));
          await readAll(served, plan.reader, {
            onMessage: async (data) => {
              if (plan.end === 'close') served.signal.throwIfAborted();
              if (plan.end === 'close' && plan.replies) await served.send('stored');
              seen.push(numberOf(data, plan.sizes));
            },
          }).catch((error: unknown) => seen.push(error));
          endReason = served.endReason ?? 'none';
        });
        const sends = [];
        const withMessage = bufferReuser(plan.sizes);
        for (const number of plan.sizes.keys()) {
          const sent = withMessage(number, (data) => session.send(data));
          sends.push(
            sent.then(
              () => [],
              () => [number],
            ),
          );
          if (plan.awaitsSends) await sent;
        }
        if (plan.end === 'abort') session.abort();
        const { undelivered } = await session.close();
        const rejected = (await Promise.all(sends)).flat();
        const reported = new Set([...undelivered.map(({ data }) => numberOf(data, plan.sizes)), ...rejected]);
        await until(() => endReason !== undefined);

        const arrived = seen.filter((entry) => entry !== 'end');
        expect(arrived).toEqual(upTo(arrived.length));
        expect(new Set([...arrived, ...reported])).toEqual(new Set(plan.sizes.keys()));
        expect(endReason === 'closed').toBe(plan.end === 'close');
        if (plan.end === 'close') expect([seen, reported.size]).toEqual([[...plan.sizes.keys(), 'end'], 0]);
        // An abort does not wait for the message that the loop already has.
        else expect(seen.slice(-2)).toContain('end');
      }),
    );
  });

  test('a download that its server closes arrives whole before the disconnect', async () => {
    const open = await startPool();
    await fc.assert(
      fc.asyncProperty(sizes, readerPlan, async (planned, reader) => {
        const seen: unknown[] = [];
        let closed: unknown;
        const session = await open(async (served) => {
          for await (const request of served) {
            expect(request.text()).toBe('start');
            const withMessage = bufferReuser(planned);
            for (const number of planned.keys()) await withMessage(number, (data) => served.send(data));
            closed = await served.close();
          }
        });
        session.once('disconnect', () => {
          seen.push('disconnect');
          void session.close();
        });
        await session.send('start');
        await readAll(session, reader, { onMessage: (data) => seen.push(numberOf(data, planned)) });
        await until(() => closed !== undefined);
        expect(seen).toEqual([...planned.keys(), 'disconnect']);
        expect(closed).toEqual({ reason: 'closed-by-server', undelivered: [] });
      }),
    );
  });

  test('a counter survives failovers, whenever its server listens for the state', async () => {
    const open = await startPool();
    await fc.assert(
      fc.asyncProperty(failovers, async ({ listenerDelayMs, steps }) => {
        let current: ServedSession | undefined;
        const session = await open(async (served) => {
          current = served;
          if (listenerDelayMs !== null) await sleep(listenerDelayMs);
          const total = new Uint8Array(1);
          served.on('state', (state) => total.set(state));
          for await (const { data } of served) {
            total[0] = Number(total[0]) + Number(data[0]);
            served.saveState(total);
            await served.send(total);
          }
        });
        let expected = 0;
        for (const step of ['add', ...steps, 'add'] as const) {
          if (step === 'add') {
            const request = Uint8Array.of(3);
            const reply = session.request(request);
            request.fill(100);
            expect((await reply).data[0]).toBe((expected += 3));
            continue;
          }
          const moved = once(session, 'failover');
          if (step === 'failover') session.failover();
          else void current?.[step]();
          await moved;
        }
        await session.close();
      }),
    );
  });
});
