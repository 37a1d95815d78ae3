import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

export * from './network-needs.ts';

/**
 * Whether tests must be skipped because the machine lacks something; prints the reason.
 *
 *     test.skipIf(lacks(missingProgram('sipp'), whyNoNetworks()))(...)
 *
 * @param reasons one for each need; undefined where the need is met
 * @throws Error with TEST_SKIPS=fail, which the scripts of .ci set once they have installed all needs
 */
export function lacks(...reasons: readonly (string | undefined)[]): boolean {
  const reason = reasons.filter((one) => one !== undefined).join('; ');
  if (reason === '') return false;
  if (process.env['TEST_SKIPS'] === 'fail')
    throw new Error(`with TEST_SKIPS=fail nothing may be skipped: ${reason} (see .ci/packages)`);
  console.warn(`skipped: ${reason}`);
  return true;
}

/**
 * Whether tests of raw SCTP must be skipped, because the kernel's own SCTP would abort their associations; prints the reason.
 * No installation can change that, so TEST_SKIPS=fail allows this skip.
 */
export function kernelAnswersSctp(): boolean {
  const hasSctp = existsSync('/proc/net/sctp');
  if (hasSctp) console.warn("skipped: the kernel's own SCTP would answer the packets");
  return hasSctp;
}

/** A reason for `lacks` if one of the programs is not on the PATH. */
export function missingProgram(...names: readonly string[]): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const ending = process.platform === 'win32' ? '.exe' : '';
  const missing = names.filter((name) => !folders.some((folder) => existsSync(join(folder, name + ending))));
  return missing.length === 0 ? undefined : `not installed: ${missing.join(', ')}`;
}

/** A reason for `lacks` if the host does not have this file, such as `/dev/full`. */
export function missingFile(path: string): string | undefined {
  return existsSync(path) ? undefined : `this host has no ${path}`;
}

/** A reason for `lacks` on other systems. @param what for example "/proc" or "util-linux" */
export function missingLinux(what: string): string | undefined {
  return process.platform === 'linux' ? undefined : `needs Linux, for ${what}`;
}

/** A reason for `lacks` on Windows. @param what for example "SIGSTOP" */
export function missingPosix(what: string): string | undefined {
  return process.platform === 'win32' ? `Windows has no ${what}` : undefined;
}
