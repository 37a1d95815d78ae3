import type { PoolElementOptions } from '@rserpool/pool';
import { credentialStateKey, withEnvironment } from '@rserpool/pool/internal';

/**
 * The option `cookies` of a service. Its state is part of RSPLIB's protocol, so it is plain unless the service gets keys from its options
 * or its credential. RSERPOOL_KEY does not count: a variable that is meant for other programs would split a pool with RSPLIB's servers.
 */
export function serviceCookies(options: Omit<PoolElementOptions, 'pool'>): PoolElementOptions['cookies'] {
  if (options.cookies !== undefined || options.key !== undefined) return options.cookies;
  return credentialStateKey(withEnvironment(options)) === undefined ? 'plain' : undefined;
}
