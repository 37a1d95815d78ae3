// The library that a benchmark's process measures: this tree's `rserpool/rpc`. With the argument --flags it is the entry point `rserpool` with
// all its flags, and with --release=COMMIT it comes from a release.
import { pathToFileURL } from 'node:url';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import type * as Main from 'rserpool';
import type * as Rpc from 'rserpool/rpc';
import type * as Browser from 'rserpool/rpc/browser';
import type * as Handler from 'rserpool/rpc/handler';

const release = releases.find((commit) => process.argv.includes(`--release=${commit}`));
const index = release && pathToFileURL((await builtRelease(release)).library);
const usesFlags = process.argv.includes('--flags');

function load(
  subpath: '' | '/browser' | '/handler',
  entry = usesFlags ? 'rserpool' : 'rserpool/rpc',
): Promise<unknown> {
  const file = `${entry.replace('rserpool', '.')}${subpath || '/index'}.js`;
  return import(index === undefined ? entry + subpath : new URL(file, index).href);
}

/** Adds flags to the options, which are the last argument. */
function withFlags<Entry extends (...args: never) => unknown>(entry: Entry, flags: object): Entry {
  const flagged = (...args: unknown[]): unknown =>
    Reflect.apply(entry, undefined, args.with(-1, { ...(args.at(-1) as object), ...flags }));
  return usesFlags ? (flagged as unknown as Entry) : entry;
}

const { Registrar, preSharedKeyTls } = (await load('', 'rserpool')) as typeof Main;
const { connect, serve } = (await load('')) as typeof Rpc;
const { handler, nodeListener } = (await load('/handler')) as typeof Handler;

export const library = {
  Registrar,
  preSharedKeyTls,
  serve: withFlags(serve, { strict: true, unwind: true }),
  connect: withFlags(connect, { strictHooks: true }),
};
export const browserEntry = (await load('/browser')) as typeof Browser;
export const handlerEntry = { handler: withFlags(handler, { unwind: true }), nodeListener };
