import { ErrorCode, PoolElement, RSerPoolError } from '@rserpool/pool';
import type { PoolElementOptions } from '@rserpool/pool';
import type { ServerAddress } from '@rserpool/pool/internal';

/**
 * Puts a server into its pool as soon as it works, and says whenever it leaves and returns.
 * @param check whether the server works at the address that clients are told, or why it does not
 * @returns undefined if the signal fired before
 */
export async function keepRegistered(
  options: PoolElementOptions & { readonly signal: AbortSignal },
  check: (server: ServerAddress, signal: AbortSignal) => Promise<boolean | string>,
  onChange: (address: string, isInPool: boolean) => void,
): Promise<PoolElement | undefined> {
  try {
    const element = await PoolElement.registerWith({ ...options, timeoutMs: Infinity }, check);
    element.on('health', (isHealthy) => onChange(element.address, isHealthy));
    onChange(element.address, true);
    return element;
  } catch (thrown) {
    if (thrown instanceof RSerPoolError && thrown.code === ErrorCode.aborted) return undefined;
    throw thrown;
  }
}
