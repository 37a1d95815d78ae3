import { testPool as withDefaults } from '../src/testing.ts';

/** `testPool` ignores the environment, so this one follows Vitest's mode `sctp` itself. */
export const testPool: typeof withDefaults = (handlers, options) =>
  withDefaults(
    handlers,
    process.env['RSERPOOL_LIFELINES'] === undefined ? options : { transport: 'sctp-udp', ...options },
  );
