// The library that a benchmark's process measures: this tree's, or with the argument --release that of the last release.
import { pathToFileURL } from 'node:url';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import type * as Main from 'rserpool';
import type * as Rpc from 'rserpool/rpc';
import type * as Browser from 'rserpool/rpc/browser';
import type * as Handler from 'rserpool/rpc/handler';

const release = process.argv.includes('--release') ? await builtRelease(lastRelease) : undefined;

/** @param file the entry point's file in the release's `dist` */
function load(entry: string, file: string): Promise<unknown> {
  return import(release === undefined ? entry : new URL(file, pathToFileURL(release.library)).href);
}

const { Registrar, preSharedKeyTls } = (await load('rserpool', 'index.js')) as typeof Main;
const { connect, serve } = (await load('rserpool/rpc', 'rpc/index.js')) as typeof Rpc;

export const library = { Registrar, preSharedKeyTls, serve, connect };
export const browserEntry = (await load('rserpool/rpc/browser', 'rpc/browser.js')) as typeof Browser;
export const handlerEntry = (await load('rserpool/rpc/handler', 'rpc/handler.js')) as typeof Handler;
