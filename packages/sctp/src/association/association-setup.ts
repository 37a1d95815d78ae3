import type { EndpointLimits, HeldBytes } from '../port/endpoint-limits.ts';
import type { PacketLink, PathAddress } from '../port/packet-link.ts';
import type { ProtocolParameters } from '../port/protocol-parameters.ts';
import type { SctpHost } from '../port/sctp-host.ts';
import type { SctpExtension } from './extension.ts';
import type { SctpAssociation } from './sctp-association.ts';

/** Events by which the endpoint keeps track of its associations. */
export interface AssociationRegistry {
  /** Associations of the endpoint. */
  readonly size: number;
  pathAdded(association: SctpAssociation, address: string): void;
  pathRemoved(association: SctpAssociation, address: string): void;
  /** Whether another association already has the peer at this address. */
  isTaken(association: SctpAssociation, remote: PathAddress): boolean;
  /** Gives it an unused tag in place of its present one. Absent: it keeps its tag. */
  replaceTag?(association: SctpAssociation, host: SctpHost): number;
  cameUp(association: SctpAssociation): void;
  ended(association: SctpAssociation): void;
}

/** What an endpoint gives a new association. */
export interface AssociationSetup {
  readonly host: SctpHost;
  readonly link: PacketLink;
  readonly limits: EndpointLimits;
  readonly budget: HeldBytes | undefined;
  readonly parameters: ProtocolParameters;
  readonly localPort: number;
  readonly remotePort: number;
  readonly localTag: number;
  readonly localInitialTsn: number;
  readonly localAddresses: readonly string[];
  /** Streams to request, and the maximum to accept. */
  readonly outboundStreams: number;
  readonly inboundStreams: number;
  readonly extensions: readonly SctpExtension[];
  readonly registry: AssociationRegistry;
}
