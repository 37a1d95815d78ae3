import type { Socket } from 'node:dgram';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Address } from '../../sessions/address.ts';
import type { Onward } from '../../sessions/call-table.ts';
import { MediaPorts } from './media-ports.ts';
import { openSocket } from './open-socket.ts';

export interface RelayOptions {
  readonly address: Address;
  readonly mediaPorts: readonly [first: number, last: number];
  /** Take ports from a process that hangs. */
  readonly reuseAddress: boolean;
  /** First ports of the streams that there are already. */
  readonly portsInUse: readonly number[];
}

export interface RelayEvents {
  onSip(data: Uint8Array, from: Address): void;
  /** @returns where the packet goes; undefined: nowhere */
  onMedia(port: number, from: Address): Onward | undefined;
}

/** The data plane in this process: a socket for signalling, and four for each stream. */
export interface Relay {
  readonly media: MediaPorts;
  sendSip(data: Uint8Array, to: Address): void;
  close(): void;
}

/** Requested size, for signalling that comes while this process waits for its turn. What waits longer would be sent again anyway. */
const signallingBufferBytes = 512 * 1024;
const bindAgainMs = 5;
const bindTries = 400;

/**
 * Opens the dispatcher's address. The machine may get it in a moment, or a dead process may still have it, so this tries again for two seconds.
 * @param isWanted ends it early, with undefined
 * @throws Error if the address cannot be used
 */
export async function openRelay(
  { address, mediaPorts: [first, last], reuseAddress, portsInUse }: RelayOptions,
  events: RelayEvents,
  isWanted: () => boolean,
): Promise<Relay | undefined> {
  let sip: Socket | undefined;
  for (let tries = 1; sip === undefined; tries++) {
    try {
      sip = openSocket(address, reuseAddress);
    } catch (error) {
      if (tries === bindTries) throw error;
      await sleep(bindAgainMs);
    }
    if (!isWanted()) {
      sip?.close();
      return undefined;
    }
  }
  const socket = sip.on('message', (data, { address: host, port }) => events.onSip(data, { host, port }));
  try {
    socket.setRecvBufferSize(signallingBufferBytes);
  } catch {
    // Systems other than Linux refuse more than their limit, and keep their default.
  }
  const ports = { address, first, last, reuseAddress, inUse: portsInUse };
  const media = new MediaPorts(ports, (at, packet, from) => {
    const onward = events.onMedia(at, from);
    if (onward !== undefined) media.send(onward.port, packet, onward.to);
  });
  return {
    media,
    // What cannot be sent is lost, as in any network: clients and servers send it again.
    sendSip: (data, to) => socket.send(data, to.port, to.host, () => undefined),
    close: () => {
      socket.close();
      media.closeAll();
    },
  };
}
