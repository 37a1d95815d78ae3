import { Socket } from 'node:dgram';
import { EventEmitter } from 'node:events';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, vi } from 'vitest';
import { testInterruptedUpload, testPrograms } from './message-programs.ts';
import { oldLibrary } from '../../rserpool/test/old-library.ts';

const sctp = { transport: 'sctp-udp' } as const;
const released = () => oldLibrary('a936db05');
const runs = { numRuns: 20 };

describe('with 3 % packet loss', () => {
  let lostCount = 0;

  beforeEach(() => {
    lostCount = 0;
    vi.spyOn(Socket.prototype, 'emit').mockImplementation(function (
      this: Socket,
      name: string,
      ...args: unknown[]
    ) {
      const isLost = name === 'message' && Math.random() < 0.03;
      if (isLost) lostCount++;
      return isLost || EventEmitter.prototype.emit.call(this, name, ...args);
    });
  });

  afterEach(() => {
    vi.restoreAllMocks();
    expect(lostCount).toBeGreaterThan(0);
  });

  testPrograms({ transport: sctp, runs });
  testInterruptedUpload({ transport: sctp, runs });

  describe.each(['client', 'server'])('and a %s of 0.5.0', (side) => {
    testPrograms({ transport: sctp, runs, [side]: released, streamIds: fc.constant([0]) });
  });
});

describe.each(['client', 'server'])('over TCP with a %s of 0.5.0', (side) => {
  testPrograms({ transport: { transport: 'tcp' }, runs, [side]: released });
});
