import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const program = join(import.meta.dirname, '../processes/context-retention.mjs');

test.each(['sctp-udp', 'tcp'])(
  "shared sockets and timers keep no request's context alive, over %s",
  async (transport) => {
    const { stdout } = await promisify(execFile)(process.execPath, ['--expose-gc', program, transport]);
    expect(JSON.parse(stdout)).toEqual({ retained: [], counts: [4, 1, 2] });
  },
);
