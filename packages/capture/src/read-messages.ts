import { type CaptureLimits, defaultCaptureLimits } from './capture-limits.ts';
import type { CaptureNote, Note, CapturedPacket } from './captured-packet.ts';
import type { CapturedMessage, CaptureTransport } from './captured-message.ts';
import { CaptureInput } from './capture-input.ts';
import { IpFragments } from './ip-fragments.ts';
import { type IpPacket, IpProtocol, readIp } from './ip.ts';
import { networkPacket } from './link-layer.ts';
import { readPackets } from './packet-file.ts';
import { payloadProtocol } from './captured-message.ts';
import { SctpMessages } from './sctp-messages.ts';
import { isSctp, readSctp } from './sctp.ts';
import { TcpMessages } from './tcp-messages.ts';
import { readTcp } from './tcp.ts';
import { isMulticast, udpProtocol, readUdp } from './udp.ts';

/** IANA's UDP port for SCTP in UDP (RFC 6951 section 7). Our endpoints can use any port, and by default use the number of their SCTP port. */
const sctpUdpPort = 9899;

export interface CaptureOptions {
  /** Default: {@link defaultCaptureLimits}. */
  readonly limits?: CaptureLimits;
  /** Called for each part that is unreadable or skipped. */
  readonly onNote?: (note: CaptureNote) => void;
}

/**
 * Reads the messages of a pcapng or pcap capture as it arrives, in the order in which they became complete. Retransmissions do not cause
 * duplicates. Its memory stays within `limits`, however long the capture is. It never throws: it skips truncated or inconsistent parts, and
 * reports them to `onNote`.
 */
export class MessageReader {
  readonly #onNote: (note: CaptureNote) => void;
  readonly #input = new CaptureInput();
  readonly #packets: Generator<CapturedPacket | undefined, void>;
  readonly #fragments: IpFragments;
  readonly #sctp: SctpMessages;
  readonly #tcp: TcpMessages;

  constructor({ limits = defaultCaptureLimits, onNote }: CaptureOptions) {
    this.#onNote = onNote ?? ((): void => undefined);
    this.#packets = readPackets(this.#input, this.#noteFor(undefined));
    this.#fragments = new IpFragments(limits);
    this.#sctp = new SctpMessages(limits);
    this.#tcp = new TcpMessages(limits);
  }

  /** Returns the messages that these bytes complete. The caller must not change the bytes afterwards. */
  *push(bytes: Uint8Array): Generator<CapturedMessage, void> {
    this.#input.push(bytes);
    yield* this.#read();
  }

  /** Ends the capture. Returns the messages of its last packet if that is truncated, and adds notes about incomplete data. */
  *finish(): Generator<CapturedMessage, void> {
    this.#input.end();
    yield* this.#read();
    const note = this.#noteFor(undefined);
    this.#fragments.finish(note);
    this.#sctp.finish(note);
  }

  *#read(): Generator<CapturedMessage, void> {
    let packet = this.#packets.next().value;
    while (packet !== undefined) {
      yield* this.#messages(packet);
      packet = this.#packets.next().value;
    }
  }

  #noteFor(frame: number | undefined): Note {
    return (text, kind = text) => this.#onNote({ frame, text, kind });
  }

  #messages(packet: CapturedPacket): CapturedMessage[] {
    const note = this.#noteFor(packet.frame);
    const network = networkPacket(packet, note);
    const part = network && readIp(network, note);
    const ip = part && this.#fragments.add(part, note);
    if (ip === undefined) return [];
    if (ip.protocol === IpProtocol.sctp) return this.#readSctp(packet, ip, 'sctp', ip.payload, note);
    if (ip.protocol === IpProtocol.udp) return this.#readUdp(packet, ip, note);
    if (ip.protocol === IpProtocol.tcp) return this.#readTcp(packet, ip, note);
    return [];
  }

  #readSctp(
    packet: CapturedPacket,
    ip: IpPacket,
    transport: CaptureTransport,
    bytes: Uint8Array,
    note: Note,
  ): CapturedMessage[] {
    const sctp = readSctp(bytes, note);
    if (sctp === undefined) return [];
    // Without the addresses, because a multi-homed peer can retransmit over another path.
    const direction = `${transport}/${sctp.sourcePort}>${sctp.destinationPort}/${sctp.verificationTag}`;
    return sctp.dataChunks.flatMap((chunk) => {
      const message = this.#sctp.add(direction, chunk, note);
      return message === undefined ? [] : [captured(packet, ip, sctp, transport, message)];
    });
  }

  #readUdp(packet: CapturedPacket, ip: IpPacket, note: Note): CapturedMessage[] {
    const udp = readUdp(ip.payload, note);
    if (udp === undefined) return [];
    const { sourcePort, destinationPort } = udp;
    const isAtSctpPort = sourcePort === sctpUdpPort || destinationPort === sctpUdpPort;
    if (isAtSctpPort || (!isMulticast(ip.destination) && isSctp(udp.data)))
      return this.#readSctp(packet, ip, 'sctp-udp', udp.data, note);
    const protocol = udpProtocol(udp, ip.destination);
    if (protocol === undefined) return [];
    return [
      {
        ...origin(packet, ip, udp),
        transport: 'udp',
        protocol,
        payloadProtocolId: undefined,
        data: udp.data,
      },
    ];
  }

  #readTcp(packet: CapturedPacket, ip: IpPacket, note: Note): CapturedMessage[] {
    const segment = readTcp(ip.payload, note);
    if (segment === undefined) return [];
    const { source, destination } = origin(packet, ip, segment);
    const messages = this.#tcp.add(`${source}>${destination}`, segment, note);
    return messages.map((message) => captured(packet, ip, segment, 'tcp', message));
  }
}

/** Reads the messages of a complete capture; see {@link MessageReader}. */
export function* readMessages(
  file: Uint8Array,
  options: CaptureOptions = {},
): Generator<CapturedMessage, void> {
  const reader = new MessageReader(options);
  yield* reader.push(file);
  yield* reader.finish();
}

interface Ports {
  readonly sourcePort: number;
  readonly destinationPort: number;
}

function captured(
  packet: CapturedPacket,
  ip: IpPacket,
  ports: Ports,
  transport: CaptureTransport,
  { payloadProtocolId, data }: { payloadProtocolId: number; data: Uint8Array },
): CapturedMessage {
  const protocol = payloadProtocol(payloadProtocolId);
  return { ...origin(packet, ip, ports), transport, protocol, payloadProtocolId, data };
}

function origin(
  { frame, timeNs }: CapturedPacket,
  { source, destination }: IpPacket,
  { sourcePort, destinationPort }: Ports,
): Pick<CapturedMessage, 'frame' | 'timeNs' | 'source' | 'destination'> {
  const endpoint = (address: string, port: number): string =>
    address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
  return {
    frame,
    timeNs,
    source: endpoint(source, sourcePort),
    destination: endpoint(destination, destinationPort),
  };
}
