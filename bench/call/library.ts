// The library that a benchmark's process measures: this tree's, or with the argument --release=COMMIT that of a release.
import { pathToFileURL } from 'node:url';
import { builtRelease, releases } from '@rserpool/testkit/releases';
import type * as Main from 'rserpool';
import type * as Browser from 'rserpool/browser';
import type * as Handler from 'rserpool/handler';

const release = releases.find((commit) => process.argv.includes(`--release=${commit}`));
const index = release && pathToFileURL((await builtRelease(release)).library);
const load = (name: string, file: string): Promise<unknown> =>
  import(index === undefined ? name : new URL(file, index).href);

export const library = (await load('rserpool', 'index.js')) as typeof Main;
export const browserEntry = (await load('rserpool/browser', 'browser.js')) as typeof Browser;
export const handlerEntry = (await load('rserpool/handler', 'handler.js')) as typeof Handler;
