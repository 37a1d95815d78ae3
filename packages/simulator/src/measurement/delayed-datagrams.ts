import { Socket } from 'node:dgram';
import type { RemoteInfo } from 'node:dgram';
import { lanDelayMs, wanDelayMs } from './setup.ts';

/** How much later than planned packets have arrived. */
export interface Lateness {
  packets: number;
  sumMs: number;
}

/** The sender's region, and when it was sent. */
const stampBytes = 9;
/** SCTP in UDP also tries this port (RFC 6951), which is never one of the measurement. */
const registeredUdpPort = 9_899;
const refusal = Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' });

/** The same in all processes of a machine. */
export function machineTimeMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/**
 * Puts this process into a region, without the privileges that netem needs. Each datagram gets a stamp, and its receiver
 * holds it back until it is due. So the lateness includes the time for which the receiver had to wait for a processor.
 * @returns counts that keep growing
 */
export function delayDatagrams(region: number): Lateness {
  const lateness = { packets: 0, sumMs: 0 };
  const send = Reflect.get(Socket.prototype, 'send') as (...given: unknown[]) => void;
  const emit = Reflect.get(Socket.prototype, 'emit') as (...given: unknown[]) => boolean;
  process.env['RSERPOOL_UDP_OFFLOAD'] = '0'; // a batch would have one stamp for many packets

  Reflect.set(Socket.prototype, 'send', function (this: Socket, packet: Uint8Array, ...rest: unknown[]) {
    if (rest[0] === registeredUdpPort) return;
    if (typeof rest[0] === 'function' && this.remoteAddress().port === registeredUdpPort) {
      // As a machine tells a connected socket. Without it, users would wait for an element that has gone.
      setTimeout(rest[0] as (error: Error) => void, 2 * lanDelayMs, refusal);
      return;
    }
    const stamp = Buffer.alloc(stampBytes, region);
    stamp.writeDoubleBE(machineTimeMs(), 1);
    send.call(this, Buffer.concat([stamp, packet]), ...rest);
  });

  Reflect.set(Socket.prototype, 'emit', function (this: Socket, name: string, ...given: unknown[]) {
    if (name !== 'message') return emit.call(this, name, ...given);
    const [datagram, sender] = given as [Buffer, RemoteInfo];
    if (datagram.length < stampBytes) return true;
    const hops = Math.abs(datagram.readUInt8(0) - region);
    const sentAtMs = datagram.readDoubleBE(1);
    if (hops > 2 || !(sentAtMs > 1 && sentAtMs <= machineTimeMs() + 1)) return true; // from another program
    const dueAtMs = sentAtMs + lanDelayMs + hops * wanDelayMs;
    const deliver = (): void => {
      lateness.packets++;
      lateness.sumMs += Math.max(0, machineTimeMs() - dueAtMs);
      if (isOpen(this)) emit.call(this, name, datagram.subarray(stampBytes), sender);
    };
    setTimeout(deliver, Math.max(0, Math.round(dueAtMs - machineTimeMs())));
    return true;
  });
  return lateness;
}

function isOpen(socket: Socket): boolean {
  try {
    socket.address();
    return true;
  } catch {
    return false;
  }
}
