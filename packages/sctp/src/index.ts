export * from './engine.ts';
export { addressesFor, localAddressesOf } from './link/local-addresses.ts';
export type { LocalAddress } from './link/local-addresses.ts';
export { MemoryHub } from './link/memory-link.ts';
export type { MemoryLink, Transit } from './link/memory-link.ts';
export { NodeHost, nodeHmac } from './link/node-host.ts';
export { openUdpLink } from './link/open-udp-link.ts';
export type { OpenUdpLinkOptions } from './link/open-udp-link.ts';
export { RawLink } from './link/raw-link.ts';
export type { RawLinkOptions, RawSocket } from './link/raw-link.ts';
export { UdpLink } from './link/udp-link.ts';
export type { UdpLinkOptions } from './link/udp-link.ts';
export { conventionsBeside, registeredUdpPort } from './link/udp-ports.ts';
export type { PeerUdpPorts, UdpPortConvention } from './link/udp-ports.ts';
export { IncomingQueue } from '@rserpool/runtime';
export type { Peer } from './socket/peer.ts';
export { SctpSocket } from './socket/sctp-socket.ts';
export type { BindOptions, SocketConnectOptions, SocketOptions } from './socket/sctp-socket.ts';
export type {
  AssociationEnd,
  SocketAssociation,
  SocketAssociationEvents,
} from './socket/socket-association.ts';
export type { SendOptions, SocketMessage } from './socket/socket-message.ts';
