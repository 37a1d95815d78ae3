import { randomBytes } from 'node:crypto';
import { lacks, missingAddress } from '@rserpool/testkit/needs';
import { describe, expect, it } from 'vitest';
import { message, withHonest, works } from './support/echo-endpoint.ts';
import { RawPeer, dataFrame } from './support/raw-peer.ts';

const hasOneAddress = lacks(await missingAddress('127.0.0.3'));

describe('other protocols', () => {
  it('an HTTP request gets an HTTP response with an explanation, and is logged', async () => {
    await withHonest({}, async (echo) => {
      const browser = new RawPeer(echo.local).bytes('GET /status HTTP/1.1\r\nHost: registrar\r\n\r\n');
      await browser.ended();
      expect(browser.received.toString()).toMatch(
        /^HTTP\/1.1 400 Bad Request\r\n[^]*This port speaks RSerPool, not HTTP/,
      );
      expect(echo.log).toMatchObject([{ event: 'connection refused' }]);
      expect(echo.log[0]?.text).toMatch(/an HTTP request .*expected RSerPool framing/);
      expect(echo.accepted.length).toBe(1);
    });
  });

  it.each([
    ['zeros', Buffer.alloc(100)],
    ['ASAP without framing, if it is not accepted', Buffer.from('05000008000b0004', 'hex')],
    ['a TLS ClientHello', Buffer.from('1603010200010001fc0303', 'hex')],
    ['random bytes', Buffer.concat([Buffer.of(0x80), randomBytes(1_000)])],
  ])('%s: the connection closes at once without a response', async (_name, bytes) => {
    await withHonest({}, async (echo) => {
      const peer = new RawPeer(echo.local).bytes(bytes);
      await peer.ended();
      expect(peer.received.length).toBe(0);
      expect(echo.log).toMatchObject([{ event: 'connection refused' }]);
      expect(echo.accepted.length).toBe(1);
    });
  });

  it('a later version of the framing gets our hello, which contains our version', async () => {
    await withHonest({}, async (echo) => {
      const later = new RawPeer(echo.local).bytes(Buffer.from('d2535046020000100000ffff00000000', 'hex'));
      await later.ended();
      expect(later.frames).toMatchObject([{ type: 'hello' }]);
      expect(echo.log[0]?.text).toMatch(/framing version 2, expected 1/);
    });
  });
});

describe('hostile peers', () => {
  const tooLong = Buffer.from('01000000001000050000000b', 'hex'); // DATA of 1 MiB and a byte
  it.each([
    ['a message over the limit', [tooLong], /message of 1048577 bytes, limit 1048576/],
    ['a frame type that does not exist', [Buffer.from('0900000000000004', 'hex')], /frame type 9/],
    ['a second hello', [Buffer.from('d2535046010000100000ffff00000000', 'hex')], /frame type 210/],
    [
      'an acknowledgement of a message that was never sent',
      [Buffer.from('020000000000000400000001', 'hex')],
      /acknowledgement of 1/,
    ],
    [
      'DATA after CLOSE',
      [Buffer.from('050000000000000400000000', 'hex'), dataFrame(message('late'))],
      /DATA after CLOSE/,
    ],
  ])("%s: 'aborted', and the peer gets the reason", async (_name, bytes, text) => {
    await withHonest({}, async (echo) => {
      const hostile = new RawPeer(echo.local).hello().bytes(Buffer.concat(bytes));
      await hostile.ended();
      expect(await echo.accepted[1]?.ended()).toBe('aborted');
      const last = hostile.frames.at(-1);
      expect(last?.type === 'abort' ? last.text : last).toMatch(text);
      expect(echo.log.map((entry) => entry.text)).toMatchObject([last?.type === 'abort' ? last.text : '']);
    });
  });

  it('random bytes after the hello end only their own association', async () => {
    await withHonest({}, async (echo) => {
      for (let round = 0; round < 30; round += 1) {
        const hostile = new RawPeer(echo.local).hello().bytes(randomBytes(5_000));
        await hostile.ended();
      }
      expect(echo.accepted.length).toBe(31);
    });
  });

  it('a flood of heartbeats gets only one answer per turn of the event loop', async () => {
    await withHonest({}, async (echo) => {
      const count = 20_000;
      const hostile = new RawPeer(echo.local).hello();
      const flood = Buffer.alloc(16 * count);
      for (let index = 0; index < count; index += 1) {
        flood.writeUInt8(3, 16 * index);
        flood.writeUInt32BE(8, 16 * index + 4);
        flood.writeUInt32BE(index, 16 * index + 12);
      }
      hostile.bytes(flood);
      const last = (): boolean =>
        hostile.frames.some((frame) => frame.type === 'heartbeat-ack' && frame.token === count - 1);
      await hostile.until(() => last() || hostile.over);
      expect(last()).toBe(true);
      expect(hostile.frames.filter((frame) => frame.type === 'heartbeat-ack').length).toBeLessThan(
        count / 100,
      );
      hostile.socket.destroy();
    });
  });

  it('connections above the limit are refused until others have ended', async () => {
    const limits = { maxAssociationsPerEndpoint: 10 };
    await withHonest({ limits, timing: { handshakeTimeoutMs: 10_000 } }, async (echo) => {
      const held = Array.from({ length: 9 }, () => new RawPeer(echo.local).hello());
      for (const peer of held) await peer.until(() => peer.frames.length > 0);
      const flood = Array.from({ length: 50 }, () => new RawPeer(echo.local).hello());
      for (const peer of flood) await peer.ended();
      expect(flood.flatMap((peer) => peer.frames)).toEqual([]);
      expect(echo.accepted.length).toBe(10);
      expect(echo.log[0]?.text).toBe('all 10 connections are taken');
      const refused = echo.connect();
      expect(await refused.notes.ended()).toBe('unreachable');
      held[0]?.socket.destroy();
      await echo.accepted[1]?.ended();
      expect(await works(echo.connect())).toBe(true);
      for (const peer of held) peer.socket.destroy();
    });
  });

  it.skipIf(hasOneAddress)('silent connections from one address cannot keep others out', async () => {
    const limits = { maxAssociationsPerEndpoint: 100 };
    await withHonest({ limits, timing: { handshakeTimeoutMs: 60_000 } }, async (echo) => {
      const silent = Array.from({ length: 200 }, () => new RawPeer(echo.local, '127.0.0.3'));
      await Promise.all(silent.slice(100).map((peer) => peer.ended()));
      expect(echo.log[0]?.text).toBe('127.0.0.3 has 90 of 100 connections, and the last 9 are for others');
      expect(await works(echo.connect())).toBe(true);
      for (const peer of silent) peer.socket.destroy();
    });
  });

  it.skipIf(hasOneAddress)('one address cannot fill the memory with parts of messages', async () => {
    const limits = { maxMessageBytes: 100_000, maxUnfinishedBytes: 550_000 };
    await withHonest({ limits }, async (echo) => {
      const message = dataFrame({ payloadProtocolId: 0, streamId: 0, data: new Uint8Array(100_000) });
      const peers = Array.from({ length: 20 }, () => new RawPeer(echo.local, '127.0.0.3').hello());
      for (const peer of peers) peer.bytes(message.subarray(0, -1_000));
      while (peers.filter(({ over }) => over).length < 14)
        await new Promise((resolve) => setImmediate(resolve));
      expect(echo.log[0]?.text).toMatch(/^127.0.0.3 has \d+ of 550000 bytes of unfinished messages/);
      expect(await works(echo.connect())).toBe(true);
      for (const peer of peers) peer.socket.destroy();
    });
  });

  it("a peer that does not read: 'aborted' at the limit, with everything handed back", async () => {
    const limits = {
      maxMessageBytes: 10_000,
      highWaterBytes: 20_000,
      lowWaterBytes: 10_000,
      maxBufferedBytes: 3_000_000,
    };
    await withHonest({ limits }, async (echo) => {
      const deaf = new RawPeer(echo.local).hello();
      await deaf.until(() => deaf.frames.length > 0);
      deaf.socket.pause();
      const side = echo.accepted[1];
      const data = { payloadProtocolId: 0, streamId: 0, data: new Uint8Array(10_000) };
      let sent = 0;
      for (; sent < 1_000 && side?.down === undefined; sent += 1) {
        side?.association?.send(data);
        if (sent % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
      }
      expect(await side?.ended()).toBe('aborted');
      const atLimit = Math.floor(3_000_000 / (10_000 + 64)) + 1;
      expect(side?.down?.undelivered.length).toBeGreaterThanOrEqual(atLimit);
      expect(side?.down?.undelivered.length).toBeLessThanOrEqual(sent);
      expect(echo.log[0]?.text).toMatch(/more than 3000000 bytes are waiting/);
      deaf.socket.destroy();
    });
  });

  it('a message that the peer does not accept ends the association and is handed back', async () => {
    await withHonest({}, async (echo) => {
      const small = new RawPeer(echo.local).hello(10);
      await small.until(() => small.frames.length > 0);
      echo.accepted[1]?.association?.send(message('0123456789'));
      echo.accepted[1]?.association?.send(message('0123456789a'));
      expect(await echo.accepted[1]?.ended()).toBe('aborted');
      expect(echo.accepted[1]?.down?.undelivered).toEqual([message('0123456789'), message('0123456789a')]);
      expect(echo.log[0]?.text).toMatch(/message of 11 bytes, the peer accepts 10/);
    });
  });
});
