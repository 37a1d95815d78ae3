// The protocol additions that only an exchange with the last release can show. stored/wire-additions.mjs has the others.
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { afterAll, describe, expect, test } from 'vitest';
import { testInterruptedUpload, testPrograms } from '../../packages/pool/test/message-programs.ts';
import { released } from './libraries.ts';
import { cleanUp, current, project, runNode } from './project.ts';

const release = await builtRelease(lastRelease);

afterAll(cleanUp);

test.each([
  ['this tree', current, release],
  ['1.0.0', release, current],
])(
  '%s learns from the other that a pool has no state, and which limit it has reached',
  async (_, asking, answering) => {
    const output = await runNode(project(current, 'mixed'), 'rejections.mjs', asking.root, answering.root);
    expect(JSON.parse(output)).toEqual({
      call: 'served',
      session: 'no-state',
      secondServer: expect.stringContaining('at most 1 elements in a pool') as unknown,
    });
  },
);

describe.each(['client', 'server'])(
  'receipts, and cookies on several streams, with a %s of 1.0.0',
  (side) => {
    const setting = {
      transport: { transport: 'sctp-udp' },
      runs: { numRuns: 20 },
      [side]: () => Promise.resolve(released.pools),
    } as const;
    testPrograms(setting);
    testInterruptedUpload(setting);
  },
);
