export { copyMessageData } from '@rserpool/sctp/internal';
export { NodeHost, addressesFor } from '@rserpool/sctp';
export * from './host-failures.ts';
export * from './limits.ts';
export { AddressAnnouncer } from './linux/address-announcer.ts';
export { BroadcastSocket } from './linux/broadcast-socket.ts';
export { FrameSocket, virtualHeaderBytes } from './linux/frame-socket.ts';
export type { FilterInstruction } from './linux/frame-socket.ts';
export { RawTcpSender } from './linux/raw-tcp-sender.ts';
export * from './tcp/tcp-transport.ts';
export * from './tcp/tls-options.ts';
export {
  certificatesIn,
  handshakeRefusals,
  lacksClientAuth,
  withoutClientCertificates,
} from './tcp/tls-peer.ts';
export * from './transport-log.ts';
export * from './transport-set.ts';
export { SctpKernelTransport } from './sctp-kernel/sctp-kernel-transport.ts';
export { SctpRawTransport } from './sctp-raw/sctp-raw-transport.ts';
export { ownStackParametersOf } from './sctp-udp/sctp-parameters.ts';
export { SctpUdpTransport } from './sctp-udp/sctp-udp-transport.ts';
export * from './udp-multicast/announce-group.ts';
