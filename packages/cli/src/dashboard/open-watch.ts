import { componentStatusPort } from '@rserpool/wire';
import type { PoolView } from '@rserpool/web/view';
import { type Log, Network } from 'rserpool';
import { StatusBoard } from '../component-status/status-board.ts';
import { receiveStatus } from '../component-status/status-receiver.ts';
import { parseAddress } from '../settings/address.ts';
import { duration, parsed, type SettingValues, withDefault } from '../settings/setting.ts';
import { associationOptions, associationSettings } from '../settings/shared-settings.ts';
import { networkView } from './network-view.ts';
import { NetworkWatch } from './network-watch.ts';

/** The operand of commands that watch a network. */
export const watchedRegistrars = {
  name: '[address...]',
  description: 'ENRP addresses of registrars, which know the others (default: 127.0.0.1:9901)',
};

/** Settings of commands that watch a network. */
export const watchSettings = {
  statusListen: parsed(
    '<host:port>',
    'also receive status reports at this UDP address, to show clients and sessions (default port: 2960)',
    (address) => parseAddress(address, { host: '0.0.0.0', port: componentStatusPort }),
  ),
  interval: withDefault(duration('<ms>', 'time between two looks at each registrar', { minMs: 100 }), 2_000),
  timeout: withDefault(duration('<ms>', 'how long to wait for each answer', { minMs: 1 }), 5_000),
  ...associationSettings,
};

export interface OpenWatch {
  readonly watch: NetworkWatch;
  readonly network: Network;
  view(): PoolView;
  close(): void;
}

/** Watches until the signal fires. @throws CommandError when the address for status reports cannot be bound */
export async function openWatch(
  settings: SettingValues<typeof watchSettings>,
  addresses: readonly string[],
  log: Log,
  signal: AbortSignal,
): Promise<OpenWatch> {
  const network = await Network.open({ log, ...associationOptions(settings, 'connects') });
  const watch = new NetworkWatch({
    network,
    addresses: addresses.length > 0 ? addresses : ['127.0.0.1'],
    ...{ intervalMs: settings.interval, timeoutMs: settings.timeout, signal, log },
  });
  const board = new StatusBoard();
  const { statusListen } = settings;
  const receiver =
    statusListen &&
    (await receiveStatus(statusListen, log, (report, source) =>
      board.add(report, source, performance.now()),
    ));
  if (receiver !== undefined) log('info', 'listening', { address: receiver.address });
  return {
    watch,
    network,
    view(): PoolView {
      board.purge(performance.now());
      return networkView(watch, board);
    },
    close: () => receiver?.close(),
  };
}
