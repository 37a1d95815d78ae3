import type { SecureContextOptions } from 'node:tls';
import type { Call, SipServer } from '../sessions/call.ts';
import type { CallDetailRecord } from '../sessions/call-record.ts';
import type { CallTableEvents } from '../sessions/call-table.ts';
import type { DispatcherHost, DispatcherOptions, Protocol } from '../sessions/protocol.ts';
import type { NftTable } from './linux/nft-table.ts';

export interface DataPlaneOptions extends DispatcherOptions {
  /** What clients and servers speak. Default 'sip'. With 'tcp', which is anything over TCP, `dataPlane` has to be 'direct'. */
  readonly protocol?: 'sip' | 'rtsp' | 'tcp';
  /** Range of UDP ports for the streams of calls: four for each. Default 20000 to 59999. */
  readonly mediaPorts?: readonly [first: number, last: number];
  /**
   * Who relays the streams: this process, or the kernel, which needs Linux, nftables, and root or CAP_NET_ADMIN. With 'direct', servers have the
   * address too, see {@link shareAddress}, and answer clients themselves. Connections over TCP then survive the dispatcher, and SIP is over UDP only.
   * That needs `interface`. Default 'proxy'.
   */
  readonly dataPlane?: 'proxy' | 'kernel' | 'direct';
  /**
   * A network interface that has the address only while this dispatcher serves. Needs Linux, and root or CAP_NET_ADMIN and CAP_NET_RAW. Default: the
   * machine has the address already, or something else moves it.
   */
  readonly interface?: string;
  /** The same for `innerHost`. */
  readonly innerInterface?: string;
  /**
   * On one machine only: takes the address from the other dispatcher when that hangs. Any user of the machine could do the same. Default false.
   */
  readonly reuseAddress?: boolean;
  /** Certificate and key, with which clients may use SIP over TLS. A function renews them by returning another object. */
  readonly sipTls?: SecureContextOptions | (() => SecureContextOptions);
}

/** What a data plane adds to the host of its protocol. */
export type Transmitter = Pick<DispatcherHost, 'sendSip' | 'flowTo' | 'isConnected' | 'takePorts'>;

/** What a data plane gets from its dispatcher. */
export interface DataPlaneContext {
  readonly options: DataPlaneOptions;
  /** Whether a standby has to hear of each change before anybody else does. */
  readonly hasPartner: boolean;
  /** The partner probes the virtual IP. @returns whether to answer */
  readonly onProbe: () => boolean;
  hostWith(transmitter: Partial<Transmitter>): DispatcherHost;
  /** For a protocol whose `copies` are a table of their own. */
  readonly copyEvents: Pick<CallTableEvents, 'onCall' | 'onCallGone'>;
  onCall(call: Call): void;
  onCallGone(call: Call): void;
  /** @param packets undefined if they do not all pass this machine */
  onCallEnded(call: Call, packets: CallDetailRecord['packets']): void;
}

/** Carries the packets of a protocol's sessions. */
export interface DataPlane {
  readonly protocol: Protocol;
  /** How long media may flow without the protocol hearing of it. */
  readonly blindMs: number;
  /** The address to which servers send their answers; undefined if they answer clients themselves. */
  readonly returnHost: string | undefined;
  /** Rules without which the machine must not have the address, since its kernel would reset the connections that belong to servers. */
  readonly addressRules?: NftTable;
  /** Prepares what a standby needs too. @throws Error that says what is missing */
  open(): Promise<void>;
  /** Takes the packets of clients from now on. @param isWanted ends it early @throws Error if an address cannot be used */
  serve(isWanted: () => boolean): Promise<void>;
  /** Frees its ports for a successor, but keeps connections until `standBy`. Missing if it has none to keep. */
  stopListening?(): void;
  standBy(): void;
  close(): void;
  /** Those of the servers that it can send to. */
  usable(servers: readonly SipServer[]): readonly SipServer[];
}
