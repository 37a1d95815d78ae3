import type { Socket } from 'node:dgram';
import type { PathAddress } from '../port/packet-link.ts';
import { connectedSocket, isRefusal } from './connected-socket.ts';
import { keyOf } from './refusals.ts';

interface Trial {
  readonly socket: Socket;
  readonly listeners: Set<() => void>;
}

/** The packets that are on trial, by their destination. All links share them, because sockets and ICMP errors are scarce. */
const trials = new Map<string, Trial>();

/** Implements {@link PacketLink.tryPacket}. A packet is not sent while another one to the same destination is on trial. */
export function tryPacket(
  packet: Uint8Array,
  localAddress: string,
  remote: PathAddress,
  onRefused: () => void,
): () => void {
  const key = keyOf(remote);
  const trial = trials.get(key) ?? begin(packet, localAddress, remote);
  const listener = (): void => onRefused();
  trial?.listeners.add(listener);
  return () => {
    if (trial?.listeners.delete(listener) === true && trial.listeners.size === 0) end(key, trial);
  };
}

function begin(packet: Uint8Array, localAddress: string, remote: PathAddress): Trial | undefined {
  const key = keyOf(remote);
  const listeners = new Set<() => void>();
  const onError = (error: Error | null): void => {
    const trial = trials.get(key);
    if (!isRefusal(error) || trial?.listeners !== listeners) return;
    end(key, trial);
    for (const listener of listeners) listener();
  };
  const socket = connectedSocket(localAddress, remote, onError);
  if (socket === undefined) return undefined;
  const trial = { socket, listeners };
  trials.set(key, trial);
  socket.send(packet, onError);
  return trial;
}

function end(key: string, trial: Trial): void {
  if (trials.get(key) !== trial) return;
  trials.delete(key);
  trial.socket.close();
}
