import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, Network, type NetworkOptions } from '@rserpool/pool';
import type { PoolView } from '@rserpool/live-page/view';
import { ageText } from '@rserpool/live-page/wording';
import { ComponentGroup, printable } from '@rserpool/wire';
import { StatusBoard } from '../component-status/status-board.ts';
import { receiveStatus } from '../component-status/status-receiver.ts';
import type { UdpAddress } from '../component-status/status-reporter.ts';
import { OperationError } from '../operation-error.ts';
import { networkView } from './network-view.ts';
import { NetworkWatch, type NetworkWatchOptions } from './network-watch.ts';

export interface WatchOptions extends Omit<NetworkWatchOptions, 'network'> {
  readonly connection: NetworkOptions;
  /** Also receive status reports here, which show clients and sessions. */
  readonly statusListen: UdpAddress | undefined;
}

export interface OpenWatch {
  view(): PoolView;
  /** Waits until every registrar has been asked once. @throws OperationError if none answers */
  firstLook(): Promise<void>;
  close(): void;
}

/** Watches until the signal fires. @throws OperationError when the address for status reports cannot be bound */
export async function openWatch({ connection, statusListen, ...options }: WatchOptions): Promise<OpenWatch> {
  const { log, signal } = options;
  const network = await Network.open({ log, ...connection });
  const watch = new NetworkWatch({ network, ...options });
  const board = new StatusBoard();
  const receiver =
    statusListen &&
    (await receiveStatus(statusListen, log, (report, source) =>
      board.add(report, source, performance.now()),
    ));
  if (receiver !== undefined) log('info', 'listening', { address: receiver.address });
  return {
    view(): PoolView {
      const nowMs = performance.now();
      for (const { report, receivedAtMs } of board.purge(nowMs)) {
        if (report.sender.group !== ComponentGroup.poolUser) continue;
        const text = `has sent no status report for ${ageText(nowMs - receivedAtMs)}, and is no longer shown`;
        watch.events.add(`Client ${printable(report.location)}`, { type: 'remark', mood: 'bad', text });
      }
      return networkView(watch, board, nowMs);
    },
    async firstLook(): Promise<void> {
      while (!watch.isComplete) await sleep(10, undefined, { signal });
      if (watch.registrars.some(({ state }) => state === 'works')) return;
      const tried = watch.registrars.map(({ address }) => address).join(', ');
      const advice = network.adviceOn(
        watch.registrars.flatMap(({ remote }) => remote ?? []),
        'registrars',
      );
      throw new OperationError(ErrorCode.noRegistrar, `no registrar answers: tried ${tried}${advice}`);
    },
    close: () => receiver?.close(),
  };
}
