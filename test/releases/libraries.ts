// The libraries of this tree and of the last release, for tests that mix them in one process.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import type * as Pools from 'rserpool';
import * as rpc from 'rserpool/rpc';

// Node's own loader gets the packed library, since Vitest would compile it again.
const load = createRequire(join((await builtRelease(lastRelease)).root, 'dist/npm/rserpool/package.json'));

export const released = { pools: load('rserpool') as typeof Pools, rpc: load('rserpool/rpc') as typeof rpc };

export const rpcLibraries = { today: rpc, '1.0.0': released.rpc };
export type RpcVersion = keyof typeof rpcLibraries;
