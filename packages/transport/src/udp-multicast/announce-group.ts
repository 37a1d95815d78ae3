import type { Socket } from 'node:dgram';
import { isIP } from 'node:net';
import { TransportError } from '@rserpool/pool-engine';
import { beginsEpisode, clearTimeout, setTimeout } from '@rserpool/runtime';
import type { IpAddress } from '@rserpool/wire';
import { logSendError } from '../host-failures.ts';
import { ipAddressOf } from '../ip-address.ts';
import { transportErrorOf } from '../transport-error-of.ts';
import { limitedLog } from '../transport-log.ts';
import type { TransportLog } from '../transport-log.ts';
import { defaultTtl, openReceiver, openSender } from './group-sockets.ts';
import { familyOf, multicastInterfaces, multicastName } from './multicast-interfaces.ts';
import type { MulticastInterface } from './multicast-interfaces.ts';

/** Node has no event for a change of interfaces. */
const checkIntervalMs = 1_000;
/** A group that has heard nothing during this many checks joins again. */
const maxSilentChecks = 10;

export interface AnnounceGroupOptions {
  /** The multicast address, IPv4 or IPv6. */
  readonly group: IpAddress;
  readonly port: number;
  /** Names or addresses of interfaces. Default: all active ones except loopback, or loopback if there are no others. */
  readonly interfaces?: readonly string[];
  /** Maximum number of hops of an announcement, up to 255; 0 keeps it on this machine. Default 30. */
  readonly ttl?: number;
  /** Whether sockets on this machine also receive the announcements. Default true. */
  readonly loopback?: boolean;
  /** Source port of announcements. Default: any. RSPLIB assumes that it is the ASAP port if an announcement contains no transport. */
  readonly sourcePort?: number;
  /** Called for each datagram, including our own. Anybody can send them, because multicast is not authenticated (RFC 5352 section 9.2). */
  onDatagram(data: Uint8Array, source: DatagramSource): void;
  /** Default: nothing is logged. */
  readonly log?: TransportLog;
}

export interface DatagramSource {
  readonly address: IpAddress;
  readonly port: number;
}

/** A multicast group for announcements (RFC 5352 section 3.6, RFC 5353 section 3.1). */
export interface AnnounceGroup {
  /** Sends the data once on every interface. Errors of the system are logged. */
  send(data: Uint8Array): void;
  /** Leaves the group, and stops receiving. */
  close(): void;
}

/**
 * Joins a multicast group, and follows the machine's interfaces from then on. Several processes can join it on the same port.
 * @throws TransportError invalid-argument, address-not-available, or the error of the system
 */
export async function openAnnounceGroup(options: AnnounceGroupOptions): Promise<AnnounceGroup> {
  checkOptions(options);
  const group = new FollowingGroup(options);
  await group.start();
  return group;
}

/**
 * The kernel ties sockets and memberships to the index of an interface, which Node does not show. So the group opens all its sockets
 * again at each sign that they are stale:
 *
 * - The names or addresses of the interfaces have changed.
 * - The receiver can join on an interface a second time, so that interface was made anew.
 * - Nothing is heard. An interface that returns with its old index has lost its memberships, although the socket still lists them.
 */
class FollowingGroup implements AnnounceGroup {
  readonly #options: AnnounceGroupOptions;
  readonly #log: TransportLog;
  /** Those for which the sockets were opened, with or without success. */
  #interfaces: readonly MulticastInterface[] = [];
  #receiver: Socket | undefined;
  #senders: Socket[] = [];
  /** `incomplete`: a socket could not be opened or could not join, so the next check tries again. */
  #state: 'complete' | 'incomplete' | 'closed' = 'incomplete';
  #silentChecks = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: AnnounceGroupOptions) {
    this.#options = options;
    this.#log = limitedLog(options.log);
  }

  /** Only here is a failure final. */
  async start(): Promise<void> {
    const { group, port, interfaces } = this.#options;
    const { found, lack } = multicastInterfaces(familyOf(group), interfaces);
    if (lack !== undefined) throw lack;
    const errors = await this.#openSockets(found);
    if (errors.length > 0) {
      this.close();
      throw transportErrorOf(`multicast group ${group} port ${port}`, errors[0]);
    }
    this.#checkLater();
  }

  readonly send = (data: Uint8Array): void => {
    const { group, port } = this.#options;
    for (const sender of this.#senders) {
      sender.send(data, port, group, (error) => {
        if (error !== null) logSendError(this.#log, 'announcement not sent', error, { group, port });
      });
    }
  };

  readonly close = (): void => {
    this.#state = 'closed';
    clearTimeout(this.#timer);
    this.#closeSockets();
  };

  /** The timer keeps the process alive while the group has no socket. */
  #checkLater(): void {
    if (this.#state === 'closed') {
      this.#closeSockets(); // it was closed while they were opening
      return;
    }
    const check = (): Promise<void> => this.#check().catch((thrown: unknown) => this.#report(thrown));
    this.#timer = setTimeout(() => void check().then(() => this.#checkLater()), checkIntervalMs);
  }

  async #check(): Promise<void> {
    const { group, interfaces } = this.#options;
    const { found, lack } = multicastInterfaces(familyOf(group), interfaces);
    if (lack !== undefined) this.#report(lack);
    const hasChanged = textOf(found) !== textOf(this.#interfaces);
    if (hasChanged)
      this.#log('info', 'multicast interfaces changed', { group, text: textOf(found) || 'none' });
    this.#silentChecks += 1;
    const isSilent = this.#silentChecks >= maxSilentChecks;
    if (!hasChanged && !isSilent && this.#state === 'complete' && !found.some((on) => this.#canJoin(on)))
      return;
    for (const error of await this.#openSockets(found)) this.#report(error);
  }

  #canJoin(on: MulticastInterface): boolean {
    try {
      this.#receiver?.addMembership(this.#options.group, multicastName(on));
      return true;
    } catch {
      return false; // EADDRINUSE, as usual
    }
  }

  /** An interface that fails does not hold up the others. @returns the errors */
  async #openSockets(interfaces: readonly MulticastInterface[]): Promise<unknown[]> {
    // First, because a stale socket that closes would take the membership of a new one with it.
    this.#closeSockets();
    this.#interfaces = interfaces;
    this.#silentChecks = 0;
    const errors: unknown[] = [];
    const note = (thrown: unknown): undefined => void errors.push(thrown);
    const receiver = await openReceiver(this.#options).then((socket) => this.#receiveFrom(socket), note);
    for (const on of interfaces) {
      try {
        const sender = await openSender(this.#options, on);
        this.#senders.push(sender.on('error', (error) => this.#report(error)));
        receiver?.addMembership(this.#options.group, multicastName(on));
      } catch (thrown) {
        note(thrown);
      }
    }
    if (this.#state !== 'closed') this.#state = errors.length === 0 ? 'complete' : 'incomplete';
    return errors;
  }

  #receiveFrom(receiver: Socket): Socket {
    this.#receiver = receiver;
    receiver.on('error', (error) => this.#report(error));
    return receiver.on('message', (data, { address, port }) => {
      this.#silentChecks = 0;
      this.#options.onDatagram(data, { address: ipAddressOf(address), port });
    });
  }

  #closeSockets(): void {
    for (const socket of [this.#receiver, ...this.#senders]) socket?.close();
    this.#receiver = undefined;
    this.#senders = [];
  }

  #report(thrown: unknown): void {
    const { code = '', message: text } = thrown as NodeJS.ErrnoException;
    if (this.#state !== 'closed' && beginsEpisode(this.#log, `multicast ${code}`))
      this.#log('warn', 'multicast socket error', { text });
  }
}

function textOf(interfaces: readonly MulticastInterface[]): string {
  return interfaces.map(({ name, address }) => `${name} ${address}`).join(', ');
}

function checkOptions({ group, port, ttl = defaultTtl }: AnnounceGroupOptions): void {
  const isMulticast = /^(22[4-9]|23\d)\./.test(group) || /^ff/i.test(group);
  if (isIP(group) === 0 || !isMulticast) {
    throw new TransportError(
      'invalid-argument',
      `multicast: expected a multicast address, got ${JSON.stringify(group)}`,
    );
  }
  if (!Number.isInteger(port) || port < 1 || port > 0xffff) {
    throw new TransportError('invalid-argument', `multicast: expected a port from 1 to 65535, got ${port}`);
  }
  if (!Number.isInteger(ttl) || ttl < 0 || ttl > 255) {
    throw new TransportError('invalid-argument', `multicast: expected a TTL from 0 to 255, got ${ttl}`);
  }
}
