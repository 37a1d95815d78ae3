import { inspect } from 'node:util';
import type { Log } from 'rserpool';

/** Unlike the default, it also prints entries of the level `info`, such as `files reloaded`. */
export const log: Log = (level, event, fields) => {
  if (level !== 'debug')
    console.error(level, event, inspect(fields, { breakLength: Infinity }).replaceAll('\n', ' '));
};
