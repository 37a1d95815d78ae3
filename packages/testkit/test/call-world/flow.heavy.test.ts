import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallOrder, CallOutcome, CallService, PendingCall } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import { PoolWorld } from '@rserpool/virtual-network';
import { describe, expect, it } from 'vitest';
import { newCallClient } from '../../src/call-world/new-call-client.ts';

const silenceTimeoutMs = 1_000;
const registrars = ['r'];

/** One server and one client of calls. */
class Pair {
  readonly world: PoolWorld;
  readonly user;
  readonly client;
  /** Methods whose handlers have begun. */
  readonly runs: string[] = [];
  /** Why calls had to leave the server. */
  readonly losses: string[] = [];
  /** Results, and the codes of failures. Bytes stand as their number. */
  readonly ends: unknown[] = [];

  constructor(fidelity: 'rfc' | 'typed', limits: { maxConcurrentCalls?: number } = {}) {
    this.world = new PoolWorld({ seed: 1, fidelity });
    this.world.startRegistrar('r', { registrarId: 1, peers: [] });
    this.world.startElement('e', {
      ...{ pool: 'p', registrars, elementId: 1 },
      service: ({ host, poolHandle }) => {
        const options = { host, service: this.#service, digest: String };
        const scheduler = new CallScheduler(host, limits);
        return {
          sessionCount: 0,
          handOverAll: () => undefined,
          accept: (association) =>
            new ServedSession(
              association,
              { host, poolHandle, seal: plainCookies },
              (session) => new CallServer(session, { ...options, scheduler }),
            ),
        };
      },
    });
    this.user = this.world.startUser('u', { registrars });
    this.client = newCallClient(this.user, 'p', { silenceTimeoutMs });
    this.run(3_000);
  }

  /** `make` answers with as many bytes as it is asked for, `count` with the size of its input, and `hang` when it is withdrawn. */
  get #service(): CallService {
    return {
      hasMethod: () => true,
      newState: undefined,
      once: new Set(),
      run: (call) => {
        let parts = 0;
        this.runs.push(call.method);
        if (call.method === 'make') call.done(new Uint8Array(Number(call.input)));
        if (call.method === 'count') call.done((call.input as Uint8Array).length);
        if (call.method === 'upload') call.pull(0);
        return {
          onCancel: () => call.done('withdrawn'),
          onCredit: () => undefined,
          onPart: ({ done }) => (done === true ? call.done(parts) : call.pull(++parts)),
        };
      },
    };
  }

  call(order: CallOrder, onPull: () => void = () => undefined): PendingCall {
    const onEnd = (end: CallOutcome): void => {
      const value = 'result' in end ? end.result : 'failure' in end && end.failure.code;
      this.ends.push(value instanceof Uint8Array ? value.length : value);
    };
    return this.client.call(order, { onEnd, onPull, onLost: (reason) => this.losses.push(reason) });
  }

  upload(parts: number, partBytes: number): void {
    const value = new Uint8Array(partBytes);
    let left = parts;
    const call = this.call({ method: 'upload', upload: '' }, () => {
      while (call.wantsPart) call.addPart(left-- > 0 ? { value } : { done: true, value: undefined });
    });
  }

  run(forMs: number): void {
    this.world.clock.runFor(forMs);
  }
}

describe('on a line that needs four times the silence timeout for a message', () => {
  function slowPair(): Pair {
    const pair = new Pair('rfc');
    pair.world.setLink('e', 'u', { bytesPerSecond: 50_000 });
    return pair;
  }

  it.each([
    ['its answer arrives', { method: 'make', input: '200000' }],
    ['its input is leaving', { method: 'count', input: new Uint8Array(200_000) }],
  ])('a server is not silent while %s', (_, order) => {
    const pair = slowPair();
    pair.call(order);
    pair.run(8_000);
    expect([pair.ends, pair.losses]).toEqual([[200_000], []]);
  });

  it('a server that hangs meanwhile is left after the silence timeout', () => {
    const pair = slowPair();
    pair.call({ method: 'count', input: new Uint8Array(200_000) });
    pair.run(1_500);
    pair.world.suspend('e');
    pair.run(silenceTimeoutMs + 20);
    expect(pair.losses).toEqual(['silent']);
  });
});

describe('calls that need more room than their connection has', () => {
  it('do not begin while their answers would only pile up', () => {
    const pair = new Pair('typed');
    pair.call({ method: 'count', input: new Uint8Array(1) });
    pair.run(100);
    pair.world.setLink('e', 'u', { bytesPerSecond: 1_000_000 });
    for (let call = 0; call < 40; call++) pair.call({ method: 'make', input: '100000' });
    pair.run(1_000);
    expect(pair.runs.length).toBeLessThanOrEqual(pair.ends.length + 1);
    pair.run(10_000);
    expect([pair.ends.slice(1), pair.losses]).toEqual([Array(40).fill(100_000), []]);
  });

  it('send the parts of many uploads in turn', () => {
    const pair = new Pair('typed');
    for (let upload = 0; upload < 10; upload++) pair.upload(10, 100_000);
    pair.run(10_000);
    expect([pair.ends, pair.losses]).toEqual([Array(10).fill(10), []]);
  });

  it.each([
    [8, new Set([100, 1_000_000])],
    [40, new Set([100, 1_000_000, 'overloaded'])],
  ])('do not stop the upload that %i MB of them wait for', (calls, allowed) => {
    const pair = new Pair('typed', { maxConcurrentCalls: 1 });
    const input = new Uint8Array(1_000_000);
    pair.upload(100, 10);
    for (let call = 0; call < calls; call++) pair.call({ method: 'count', input });
    pair.run(30_000);
    expect(pair.ends).toHaveLength(calls + 1);
    expect(pair.ends.filter((end) => !allowed.has(end as number))).toEqual([]);
  });

  it('let a cancellation through when their time is over', () => {
    const pair = new Pair('typed', { maxConcurrentCalls: 1 });
    const hanging = pair.call({ method: 'hang' });
    const order = { method: 'count', input: new Uint8Array(1_000_000) };
    for (let call = 0; call < 5; call++) pair.call({ ...order, deadlineMs: pair.user.host.nowMs() + 2_000 });
    pair.run(1_000);
    hanging.cancel();
    pair.run(3_000);
    expect(pair.ends).toContain('withdrawn');
  });
});
