// The libraries of this tree and of releases, for tests that mix them in one process.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import type * as Pools from 'rserpool';
import * as rpc from 'rserpool/rpc';

export type RpcLibrary = typeof rpc;

/** Loads the packed library with Node's own loader, since Vitest would compile it again. */
export async function releasedLibrary(release: Release): Promise<{ pools: typeof Pools; rpc: RpcLibrary }> {
  const load = createRequire(join((await builtRelease(release)).root, 'dist/npm/rserpool/package.json'));
  return { pools: load('rserpool') as typeof Pools, rpc: load('rserpool/rpc') as RpcLibrary };
}

export const released = await releasedLibrary(lastRelease);

/** The root export of 0.8.0 also has `serve`, `connect` and `CallError`. They have other rules, and processes that use them must fit in too. */
export const rpcLibraries = {
  today: rpc,
  '0.8.0': released.rpc,
  '0.8.0 (root)': released.pools as unknown as RpcLibrary,
};
export type RpcVersion = keyof typeof rpcLibraries;
export const releasedRpcVersions = ['0.8.0', '0.8.0 (root)'] as const;
