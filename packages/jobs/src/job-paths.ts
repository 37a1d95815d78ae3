// Which paths a job may be sent, and may return.
import { posix } from 'node:path';
import { isBelow } from './conversation.ts';
import { plainPath } from './file-transfer.ts';

/** Absolute, or with `..` at its beginning only: after a name, which can be a link, `..` could lead anywhere. */
const isOutside = (path: string): boolean =>
  process.platform !== 'win32' &&
  !isBelow(path) &&
  /[^/]/.test(path) &&
  isBelow(path.replace(/^\/+|^(\.\.?(\/+|$))+/, ''));

/** A value must not make a job return a file to just any place. So outside of the working directory, that is the folder of an input. */
export const isBesideAny = (path: string, inputs: readonly string[]): boolean =>
  isOutside(path) &&
  inputs.some((input) => {
    const rest = posix.relative(`/${posix.dirname(input)}`, `/${path}`);
    return isOutside(input) && isBelow(rest) && climbOf(input) === climbOf(path);
  });

/** How a path leaves the working directory: `/`, `../`, `../../` and so on. */
const climbOf = (path: string): string => /^\/|^(\.\.\/)*/.exec(`${plainPath(path)}/`)?.[0] ?? '';

/** Programs read `/etc` without being told to, and files of the kernel claim to be empty. So a job would use something else in silence. */
const systemFolders = /^\/(etc|dev|proc|sys)(\/|$)(?!shm\/)/;

/** @throws Error */
export function checkedInput(path: string): string {
  if (systemFolders.test(plainPath(path)))
    throw new Error(
      `${path} belongs to this machine's system; to send it, copy it below the working directory`,
    );
  return isOutside(path) ? path : checkedPath(path);
}

/** @throws Error */
export function checkedPath(path: string): string {
  if (process.platform === 'win32' && /[\\:]/.test(path))
    throw new Error(
      `expected a relative path with / instead of \\, because the job runs on another system, got '${path}'`,
    );
  if (path !== '' && isBelow(path)) return path;
  throw new Error(
    `expected a file below the working directory, because a job has it at the same place, got '${path}'`,
  );
}
