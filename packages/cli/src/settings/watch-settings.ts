import type { WatchOptions } from '@rserpool/operations';
import { parseHostAndPort } from '@rserpool/pool/internal';
import { componentStatusPort } from '@rserpool/wire';
import { defaultRegistrarText, registrarsOfVariable } from './registrar-operand.ts';
import { duration, parsed, type SettingValues, timerDuration, withDefault } from './setting.ts';
import { associationOptions, associationSettings } from './shared-settings.ts';

/** The operand of commands that watch a network. */
export const watchedRegistrars = {
  name: '[address...]',
  description: `ENRP addresses of registrars, which know the others (${defaultRegistrarText})`,
};

/** Settings of commands that watch a network. */
export const watchSettings = {
  statusListen: parsed(
    '<host:port>',
    'also receive status reports at this UDP address, to show clients and sessions (default host: 127.0.0.1; default port: 2960)',
    (address) => parseHostAndPort(address, { host: '127.0.0.1', port: componentStatusPort }),
  ),
  interval: withDefault(
    timerDuration('<time>', 'time between two looks at each registrar', { minMs: 100 }),
    2_000,
  ),
  timeout: withDefault(duration('<time>', 'how long to wait for each answer', { minMs: 1 }), 5_000),
  ...associationSettings,
};

/** Converts {@link watchSettings} and the operands to options of the watch. */
export function watchOptions(
  settings: SettingValues<typeof watchSettings>,
  addresses: readonly string[],
): Omit<WatchOptions, 'log' | 'signal'> {
  return {
    connection: associationOptions(settings, 'connects'),
    addresses: addresses.length > 0 ? addresses : (registrarsOfVariable() ?? ['127.0.0.1']),
    intervalMs: settings.interval,
    timeoutMs: settings.timeout,
    statusListen: settings.statusListen,
  };
}
