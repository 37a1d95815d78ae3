// The option `compatibility: '0.1'`: where 0.1 and 0.2 give one program different meanings, it asks for the earlier one.
import type { OrUndefined } from '../options/check-options.ts';
import { compatibilityOf } from '../options/environment.ts';
import type { NetworkOptions } from '../network/network.ts';
import type { SessionOptions } from '../client/session.ts';
import { defaultTimeoutMs } from '../waiting.ts';

export type SwitchOptions = OrUndefined<Pick<NetworkOptions, 'compatibility' | 'environment'>>;

/** @throws RSerPoolError invalid-argument for a wrong variable */
export function meansEarlier(options: SwitchOptions): boolean {
  return compatibilityOf(options) === '0.1';
}

/** The default time to wait. Since 0.2, a caller with a signal of its own decides itself when to give up. */
export function timeoutMsBeside(signal: AbortSignal | undefined, options: SwitchOptions): number {
  return signal === undefined || meansEarlier(options) ? defaultTimeoutMs : Infinity;
}

/** Since 0.2, a session with a limit of its own waits for an unknown pool. */
export function waitsForPool({ deadlineMs, signal }: SessionOptions, options: SwitchOptions): boolean {
  return (deadlineMs !== undefined || signal !== undefined) && !meansEarlier(options);
}
