// 0.7.0 speaks call format 5, and this tree only format 6. Whoever skips 0.8.0 must learn the upgrade step from the first call.
import * as today from 'rserpool/rpc';
import type { CallError, Log } from 'rserpool/rpc';
import { describe, expect, onTestFinished, test } from 'vitest';
import { releasedLibrary } from './libraries.ts';
import type { RpcLibrary } from './libraries.ts';

const { rpc: release07 } = await releasedLibrary('c7229710');
const upgradeStep = /upgrade.* 0\.8\.0/i;

describe.each(['object', 'class'])('with a pool of one %s', (kind) => {
  async function firstCall(client: RpcLibrary, server: RpcLibrary) {
    let runCount = 0;
    class Counter {
      add(): number {
        return ++runCount;
      }
    }
    const warnings: string[] = [];
    const log: Log = (level, event, fields) => {
      if (level === 'warn' || level === 'error') warnings.push(`${event} ${JSON.stringify(fields)}`);
    };
    const registrar = await today.Registrar.start({
      asap: '127.0.0.1:0',
      enrp: '127.0.0.1:0',
      log: today.silent,
    });
    onTestFinished(() => registrar.stop());
    const registrars = [registrar.asapAddress];
    const options = { registrars, log, methods: ['add'], key: '5e'.repeat(32) };
    const served = await server.serve<object>(
      'counters',
      kind === 'class' ? Counter : new Counter(),
      options,
    );
    onTestFinished(() => served.abort());
    // The call's timeout outlasts the test, so only a rejection can end it.
    const pool = client.connect<typeof Counter & Counter>('counters', {
      registrars,
      log: today.silent,
      timeoutMs: 3_600_000,
    });
    onTestFinished(() => pool.close());
    const counter = (kind === 'class' ? pool.session() : pool) as unknown as { add(): Promise<number> };
    const { code, message } = await counter.add().then(
      () => expect.unreachable(),
      (error: unknown) => error as CallError,
    );
    return { code, message, runCount, serverWarnings: warnings.join('\n') };
  }

  test('a client of this tree rejects a server of 0.7.0', async () => {
    const { code, message, runCount } = await firstCall(today, release07);
    expect([code, runCount]).toEqual(['old-server', 0]);
    expect(message).toMatch(upgradeStep);
  });

  test('a server of this tree rejects a client of 0.7.0, and both name the upgrade step', async () => {
    const { message, runCount, serverWarnings } = await firstCall(release07, today);
    expect(runCount).toBe(0);
    expect(message).toMatch(upgradeStep);
    expect(serverWarnings).toMatch(upgradeStep);
  });
});
