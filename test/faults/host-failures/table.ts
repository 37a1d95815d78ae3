// The programs that both sweeps try. table.test.ts fails if a command of `rserpool` is missing here.
import type { Rows } from './row.ts';
import { gatewayRows } from './rows/gateways.ts';
import { libraryRows } from './rows/library.ts';
import { observerRows } from './rows/observers.ts';
import { poolRows } from './rows/pools.ts';
import { saraRows } from './rows/sara.ts';

/** The slowest rows come first, so that the lanes of a sweep end together. */
export const table: Rows = { ...saraRows, ...poolRows, ...gatewayRows, ...libraryRows, ...observerRows };

/** Commands that end by themselves after one task. If their host fails, they may end with an error, and are run again. */
export const shortRunningCommands: readonly string[] = [
  'call',
  'completion',
  'decode',
  'demo',
  'drain',
  'dump',
  'fractal',
  'keys',
  'live',
  'measure',
  'resolve',
  'sara demo',
  'sim',
  'wireshark',
  'world',
];
