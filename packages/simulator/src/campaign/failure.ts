import { fileURLToPath } from 'node:url';
import { describeThrown } from '@rserpool/pool-engine';
import type { Failure } from './task.ts';

/** Where bundles have the simulator, and below which its sources are. */
const ownFolder = new URL(import.meta.url.includes('/campaign/failure.') ? '../../..' : '.', import.meta.url)
  .href;

/** A policy may import the library. On another host it gets a copy of its own, which is not in `ownFolder`. */
const inLibrary = /[\\/]node_modules[\\/]rserpool[\\/]/;

/** What has ended a run, with the innermost line that is not Node's, the simulator's or the library's. */
export function failureOf(thrown: unknown): Failure {
  const { message, stack } = describeThrown(thrown);
  // The loader's error has the exception of the policy's file as its cause.
  const inner = thrown instanceof Error ? describeThrown(thrown.cause).stack : undefined;
  const frames = (inner ?? stack ?? '')
    .split('\n')
    .filter((line) => /^\s+at /.test(line) && !/[ (]node:/.test(line));
  const places = frames.flatMap(
    (frame) => /(?:file:\/\/\/|(?<=\(|at )\/|[A-Z]:\\).*:\d+(?=:\d+\)?$)/.exec(frame) ?? [],
  );
  const place = places.find((each) => !each.startsWith(ownFolder) && !inLibrary.test(each));
  const at = place?.startsWith('file:') === true ? fileURLToPath(place) : place;
  if (at !== undefined) return { failure: `${message}, at ${at}`, stack: frames.join('\n') };
  return { failure: message, stack: inner === undefined ? frames.join('\n') : '' };
}
