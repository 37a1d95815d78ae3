// Warnings about the way in which a program uses the library. They go to the process, not to a component's log.
import { emitWarning } from '@rserpool/runtime';

/** The warnings that were given. Tests clear it. */
export const warned = new Set<string>();

export function warnOnce(text: string): void {
  if (warned.has(text)) return;
  warned.add(text);
  emitWarning(`rserpool: ${text}`, 'Warning');
}
