import { onTestFinished, vi } from 'vitest';

/** Makes the running test and the processes that it starts use SCTP in UDP, as Vitest's mode `sctp` does for all tests. */
export function useSctp(): void {
  const before = process.env['RSERPOOL_LIFELINES'];
  vi.stubEnv('RSERPOOL_LIFELINES', 'true');
  onTestFinished(() => void vi.stubEnv('RSERPOOL_LIFELINES', before));
}

/** The protocol of the processes that name no transport. */
export function defaultProtocol(): 'sctp' | 'tcp' {
  return process.env['RSERPOOL_LIFELINES'] === undefined ? 'tcp' : 'sctp';
}
