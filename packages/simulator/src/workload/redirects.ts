// After an internal redirect, as for X-Accel-Redirect or error_page, one line of nginx describes several upstream requests.
import type { LogEntry, LogFormat, Recorder } from './recording.ts';

/** Returns the later requests that went to the recorded servers, and notes how the redirects were read. */
export function redirectsIntoPool(
  redirects: readonly (readonly LogEntry[])[],
  recorder: Recorder,
  { lackedByRedirects = [] }: LogFormat,
): LogEntry[] {
  if (redirects.length === 0) return [];
  const later = redirects.flat();
  const own = later.filter(({ server }) => server !== undefined && recorder.hasServer(server));
  const summary = `nginx redirected ${redirects.length} of ${recorder.requests.length} requests internally`;
  if (lackedByRedirects.length > 0)
    recorder.warnings.push(
      `${summary}, and the log does not show the time and status of each step: add ${lackedByRedirects.join(' and ')} to its log_format`,
    );
  if (later.length > 0)
    recorder.notes.push(
      `${summary}. Redirects to the pool's servers count as further requests: ${own.length}. Left out: redirects to other servers: ${later.length - own.length}.`,
    );
  return own;
}
