import { connect } from 'node:net';
import { PayloadProtocol } from '@rserpool/pool-engine';
import { until } from '@rserpool/testkit/until';
import { SctpUdpTransport, TcpTransport } from '@rserpool/transport';
import { CauseCode, encodeAsap, poolHandle } from '@rserpool/wire';
import { expect, test } from 'vitest';
import { Registrar } from '../src/index.ts';
import { echo, newUser, startElement, startRegistrar } from './world.ts';

const twoMebibytes = 2 * 1024 * 1024; // the least that the transport takes: its window and a message
const ignore = (): void => undefined;

test('a client that asks and does not read is aborted at maxBufferedBytes, and others are served', async () => {
  const log: string[] = [];
  const registrar = await startRegistrar({
    asap: 'tcp://127.0.0.1:0',
    limits: { maxBufferedBytes: twoMebibytes },
    log: (_level, event, fields) => log.push(`${event} ${String(fields?.['text'])}`),
  });
  await startElement([registrar], { serve: echo('ok') });
  const deaf = connect(Number(new URL(registrar.asapAddress).port), '127.0.0.1'); // ASAP without framing
  deaf.pause();
  let gone = false;
  deaf.on('error', () => undefined);
  deaf.on('close', () => (gone = true));
  const question = encodeAsap(
    { type: 'handle-resolution', subscribe: false, poolHandle: poolHandle('NoSuchPool'.repeat(20)) },
    'rfc',
  );
  const questions = Buffer.concat(new Array<Uint8Array>(500).fill(question));
  const askOn = (): void => {
    if (!gone) deaf.write(questions, () => setImmediate(askOn));
  };
  askOn();
  await until(() => log.some((line) => line.includes(`more than ${twoMebibytes} bytes are waiting`)));
  deaf.destroy();
  expect(await newUser([registrar]).resolve('TestPool')).toHaveLength(1);
  await until(() => registrar.engine.handlespace.elementCount === 1);
});

test.each(['tcp', 'sctp'] as const)(
  'many %s clients that ask and do not read share one budget: the worst of them are aborted, and others are served',
  async (scheme) => {
    const log: string[] = [];
    const registrar = await startRegistrar({
      asap: `${scheme}://127.0.0.1:0`,
      limits: { maxUnreadBytes: twoMebibytes, unreadBytesToAnswer: 100_000 },
      log: (_level, event) => log.push(event),
    });
    await startElement([registrar], { serve: echo('ok') });
    const limits = { maxMessageBytes: 100_000 }; // and so a small receive window
    const transport = scheme === 'tcp' ? new TcpTransport({ limits }) : new SctpUdpTransport({ limits });
    const port = Number(new URL(registrar.asapAddress.replace('sctp:', 'tcp:')).port);
    const remote = { protocol: scheme, port, use: 'data', addresses: ['127.0.0.1'] } as const;
    const question = {
      type: 'handle-resolution',
      subscribe: false,
      poolHandle: poolHandle('TestPool'),
    } as const;
    const data = encodeAsap(question, 'rfc');
    const deaf = Array.from({ length: 10 }, () => {
      const handler = { onUp: ignore, onMessage: ignore, onWritable: ignore, onDown: ignore };
      const client = transport.connect(remote, { ...handler, onUp: () => client.pause() });
      for (let count = 0; count < 3_000; count += 1)
        client.send({ payloadProtocolId: PayloadProtocol.asap, streamId: 0, data });
      return client;
    });
    await until(() => log.includes('association aborted: its peer does not read'));
    // Before that, they were answered without elements.
    expect(registrar.engine.statistics.rejections.get(CauseCode.lackOfResources)).toBeGreaterThan(0);
    expect(await newUser([registrar]).resolve('TestPool')).toHaveLength(1);
    for (const client of deaf) client.abort();
  },
);

test('a limit below what the transport needs is refused, and said which', async () => {
  await expect(Registrar.start({ asap: '127.0.0.1:0', limits: { maxBufferedBytes: 1_000 } })).rejects.toThrow(
    '[invalid-argument] maxBufferedBytes: expected an integer from 2097152',
  );
});
