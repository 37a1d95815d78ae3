import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { NodeHost, notePacket } from '../../src/link/node-host.ts';
import { UdpSocket } from '../../src/link/udp-socket.ts';

const host = new NodeHost();

describe('the Node host', () => {
  it('timers expire in order, never early, and not when cancelled', async () => {
    const expired: number[] = [];
    const early: number[] = [];
    const startMs = host.nowMs();
    await new Promise<void>((resolve) => {
      for (const delayMs of [20.5, 1, 10, 0, 5]) {
        host.setTimer(delayMs, () => {
          expired.push(delayMs);
          if (host.nowMs() - startMs < delayMs) early.push(delayMs);
          if (delayMs === 20.5) resolve();
        });
      }
      host.setTimer(2, () => expired.push(2)).cancel();
      host.setTimer(0, () => expired.push(-1)).cancel();
    });
    expect([expired, early]).toEqual([[0, 1, 5, 10, 20.5], []]);
  });

  it('0 is after the present turn, and what is longer than Node can wait does not expire at once', async () => {
    const order: string[] = [];
    host.setTimer(2 ** 40, () => order.push('never')).cancel();
    const far = host.setTimer(2 ** 40, () => order.push('never'));
    host.setTimer(0, () => order.push('timer'));
    await Promise.resolve();
    order.push('promise');
    await new Promise((resolve) => setTimeout(resolve, 5));
    far.cancel();
    expect(order).toEqual(['promise', 'timer']);
  });

  it('a timer that is late lets all packets go first that have come meanwhile', async () => {
    const packets = 300;
    const order: string[] = [];
    const handler = { onPacket: () => void order.push('packet'), onError: () => undefined };
    const socket = new UdpSocket('127.0.0.1', 0, handler);
    for (let sent = 0; sent < packets; sent += 1) socket.send(Uint8Array.of(1), socket);
    await new Promise((resolve) => setImmediate(resolve)); // now they have left
    await new Promise<void>((resolve) => {
      host.setTimer(5, () => {
        order.push('timer');
        resolve();
      });
      const untilMs = host.nowMs() + 50;
      while (host.nowMs() < untilMs);
    });
    socket.close();
    expect(order.indexOf('timer')).toBe(packets);
  });

  it('thousands of late timers look for packets together, not each in every turn', async () => {
    const timers = 2_000;
    let packets = 0;
    const handler = { onPacket: () => void (packets += 1), onError: () => undefined };
    const socket = new UdpSocket('127.0.0.1', 0, handler);
    const sender = createSocket('udp4');
    sender.connect(socket.udpPort, '127.0.0.1');
    await once(sender, 'connect');
    const immediates = vi.spyOn(globalThis, 'setImmediate');
    await Promise.all(
      Array.from({ length: timers }, (_, index) => {
        if (index < 300) sender.send(Uint8Array.of(1));
        const untilMs = host.nowMs() + (index === timers - 1 ? 50 : 0);
        const expired = new Promise<void>((resolve) => host.setTimer(5, resolve));
        while (host.nowMs() < untilMs);
        return expired;
      }),
    );
    const calls = immediates.mock.calls.length;
    immediates.mockRestore();
    socket.close();
    sender.close();
    expect(packets).toBe(300);
    expect(calls).toBeLessThan(2 * timers);
  });

  it('a timer that is late waits for packets of other sockets too', async () => {
    const socket = createSocket('udp4');
    socket.bind(0, '127.0.0.1');
    await once(socket, 'listening');
    const order: string[] = [];
    socket.on('message', () => order.push('packet'));
    await new Promise((resolve) => setImmediate(resolve)); // timers are what Node runs next, and then it reads
    await new Promise<void>((resolve) => {
      socket.send('x', socket.address().port, '127.0.0.1', () => {
        host.setTimer(5, () => {
          order.push('timer');
          resolve();
        });
        const untilMs = host.nowMs() + 50;
        while (host.nowMs() < untilMs);
      });
    });
    socket.close();
    expect(order).toEqual(['packet', 'timer']);
  });

  it('random numbers are unsigned, 32 bits wide, and do not repeat', () => {
    const numbers = Array.from({ length: 3_000 }, () => host.randomUint32());
    expect(numbers.every((number) => number >>> 0 === number)).toBe(true);
    expect(new Set(numbers).size).toBeGreaterThan(2_990);
    const seen = numbers.reduce((bits, number) => bits | number, 0);
    expect(seen >>> 0).toBe(0xffff_ffff);
  });

  it('authenticates with HMAC-SHA-256 (RFC 4231 section 4.3)', () => {
    const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
    const mac = host.authenticate(bytes('Jefe'), bytes('what do ya want for nothing?'));
    expect(Buffer.from(mac).toString('hex')).toBe(
      '5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843',
    );
  });
});

it('a timer waits for unread packets only for a second, however few turns that is', async () => {
  let turns = 0;
  const startMs = performance.now();
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => startMs + 100 * turns);
  onTestFinished(() => clock.mockRestore());
  const expiry = { atTurn: Infinity };
  host.setTimer(1, () => (expiry.atTurn = turns));
  for (; turns < expiry.atTurn; turns++) {
    for (let packet = 0; packet < 32; packet++) notePacket();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    await nextTurn();
  }
  expect(expiry.atTurn).toBeLessThan(30);
});
