import { defaultProtocol } from '../../../test/support/use-sctp.ts';
import { testPool as withDefaults } from '../src/testing.ts';

/** `testPool` ignores the environment, so this one follows Vitest's mode `sctp` itself. */
export const testPool: typeof withDefaults = (handlers, options) =>
  withDefaults(handlers, defaultProtocol() === 'tcp' ? options : { transport: 'sctp-udp', ...options });
