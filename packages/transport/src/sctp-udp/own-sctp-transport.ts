import { TransportError, isLoopback } from '@rserpool/pool-engine';
import type {
  Association,
  AssociationHandler,
  Endpoint,
  SharedPlaces,
  TransportPort,
} from '@rserpool/pool-engine';
import { SctpEndpoint, SctpError, canonicalAddress, mobility } from '@rserpool/sctp/engine';
import type { Hmac, MultipathMode, SctpExtension, SctpHost } from '@rserpool/sctp/engine';
import type { IpAddress, MessageTransport } from '@rserpool/wire';
import { transportLimits, transportTiming, unfinishedBytes } from '../limits.ts';
import type { TransportLimits, TransportTiming } from '../limits.ts';
import { transportErrorOf } from '../transport-error-of.ts';
import type { SctpLinks, TakenPort } from './sctp-links.ts';
import { endpointLimitsOf, ownStackParametersOf, streams } from './sctp-parameters.ts';
import { SctpUdpAssociation, sctpTransportOf } from './sctp-udp-association.ts';
import type { ConnectingRole } from './sctp-udp-association.ts';
import { UnreachableAssociation } from './unreachable-association.ts';

export interface OwnSctpTransportOptions {
  readonly host: SctpHost;
  readonly links: SctpLinks;
  /** Defaults: defaultTransportLimits. */
  readonly limits: Partial<TransportLimits> | undefined;
  /** Defaults: defaultTransportTiming. */
  readonly timing: Partial<TransportTiming> | undefined;
  /** Default: 'off'. */
  readonly multipath?: MultipathMode;
  /** Whether a path from or to this address is only a backup. */
  readonly isBackup?: (address: IpAddress) => boolean;
  /** With it, a client whose address changes keeps its associations, and associations use the addresses that the machine gains. */
  readonly hmac?: Hmac;
}

/** Associations over this project's own SCTP stack (RFC 9260), on any kind of link. */
export class OwnSctpTransport implements TransportPort {
  readonly #limits: TransportLimits;
  readonly #timing: TransportTiming;
  readonly #host: SctpHost;
  readonly #links: SctpLinks;
  readonly #heldBytes: SharedPlaces;
  readonly #multipath: MultipathMode;
  readonly #isBackup: OwnSctpTransportOptions['isBackup'];
  readonly #clientExtensions: readonly SctpExtension[];
  readonly #serverExtensions: readonly SctpExtension[];

  /** @throws TransportError invalid-argument for limits or timing out of range */
  constructor({ host, links, limits, timing, multipath = 'off', isBackup, hmac }: OwnSctpTransportOptions) {
    this.#limits = transportLimits(limits);
    this.#timing = transportTiming(timing);
    this.#host = host;
    this.#links = links;
    this.#multipath = multipath;
    this.#isBackup = isBackup;
    this.#clientExtensions = hmac === undefined ? [] : [mobility(hmac, 'mobile', { addsAddresses: true })];
    // Others know a server by its addresses. If it loses them all, it must connect and register anew.
    this.#serverExtensions = hmac === undefined ? [] : [mobility(hmac, 'fixed', { addsAddresses: true })];
    this.#heldBytes = unfinishedBytes(this.#limits);
  }

  /** Each association gets its own port. This never throws: after any failure, the association is 'unreachable'. */
  connect(remote: MessageTransport, handler: AssociationHandler): Association {
    return this.#tryToOpen(remote, handler, () => {
      const extensions = remote.addresses.every(isLoopback) ? [] : this.#clientExtensions;
      const bound = this.#bind(this.#links.forClient(), extensions);
      try {
        return this.#open(bound, remote, handler, bound.release);
      } catch (error) {
        bound.release();
        throw error;
      }
    });
  }

  listen(
    local: MessageTransport,
    accept: (association: Association) => AssociationHandler,
  ): Promise<Endpoint> {
    return new Promise((resolve) => resolve(this.bind(local, accept)));
  }

  /** As `listen`, at once. @throws TransportError */
  bind(local: MessageTransport, accept: (association: Association) => AssociationHandler): Endpoint {
    const { protocol, addresses, port } = local;
    if (protocol !== 'sctp')
      throw new TransportError('unsupported', `listen: expected protocol sctp, got ${protocol}`);
    const bound = this.#bindServer(addresses, port, accept);
    const forwarded: BoundEndpoint[] = [];
    return {
      local: sctpTransportOf(bound.endpoint.port, reachableAddresses(bound.endpoint.localAddresses)),
      connect: (remote, handler) =>
        this.#tryToOpen(remote, handler, () => this.#open(bound, remote, handler, () => undefined)),
      acceptForwarded: (outerPort) => void forwarded.push(...this.#bindForwarded(bound, outerPort, accept)),
      close: () => {
        for (const { release } of [...forwarded, bound]) release();
      },
    };
  }

  /** Adds an SCTP port to an endpoint's UDP port. @returns nothing if the link already has that port, or no UDP port */
  #bindForwarded(
    { link }: BoundEndpoint,
    port: number,
    accept: (association: Association) => AssociationHandler,
  ): BoundEndpoint[] {
    if (this.#links.isEncapsulated !== true) return [];
    try {
      return [this.#bind({ link, port, giveBack: () => undefined }, this.#serverExtensions, accept)];
    } catch (error) {
      if (error instanceof SctpError && error.code === 'address-in-use') return [];
      throw error;
    }
  }

  #bindServer(
    addresses: readonly IpAddress[],
    port: number,
    accept: (association: Association) => AssociationHandler,
  ): BoundEndpoint {
    try {
      return this.#bind(this.#links.forEndpoint(addresses, port), this.#serverExtensions, accept);
    } catch (error) {
      throw transportErrorOfSctp(`listen on ${addresses.join(', ')} SCTP port ${port}`, error);
    }
  }

  /** @throws SctpError */
  #bind(
    { link, port, giveBack }: TakenPort,
    extensions: readonly SctpExtension[],
    accept?: (association: Association) => AssociationHandler,
  ): BoundEndpoint {
    try {
      const endpoint = new SctpEndpoint(this.#host, link, {
        port,
        parameters: { ...ownStackParametersOf(this.#timing), multipath: this.#multipath },
        extensions,
        limits: endpointLimitsOf(this.#limits),
        heldBytes: this.#heldBytes,
        streams,
        ...(accept === undefined
          ? {}
          : { accept: (association) => this.#associate(() => association).accepted(accept) }),
      });
      link.attach(port, endpoint);
      let isReleased = false;
      const release = (): void => {
        if (isReleased) return;
        isReleased = true;
        endpoint.close();
        link.detach(port);
        giveBack();
      };
      return { endpoint, link, release };
    } catch (error) {
      giveBack();
      throw error;
    }
  }

  #open(
    { endpoint }: BoundEndpoint,
    remote: MessageTransport,
    handler: AssociationHandler,
    onGone: () => void,
  ): Association {
    const { protocol, port } = remote;
    const [first, ...others] = remote.addresses.map(canonicalAddress);
    if (protocol !== 'sctp' || first === undefined)
      throw new TransportError('unsupported', `expected protocol sctp and an address, got ${protocol}`);
    return this.#associate(
      (sctpHandler) => endpoint.connect({ addresses: [first, ...others], port }, sctpHandler),
      {
        remote,
        handler,
        onGone,
      },
    );
  }

  #associate(
    open: ConstructorParameters<typeof SctpUdpAssociation>[1],
    connecting?: ConnectingRole,
  ): SctpUdpAssociation {
    const options = {
      host: this.#host,
      limits: this.#limits,
      timing: this.#timing,
      isBackup: this.#isBackup,
    };
    return new SctpUdpAssociation(options, open, connecting);
  }

  #tryToOpen(remote: MessageTransport, handler: AssociationHandler, open: () => Association): Association {
    try {
      return open();
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      const { addresses, port } = remote;
      this.#host.log('info', 'association down', {
        reason: 'unreachable',
        text,
        address: addresses[0],
        port,
      });
      const inNextTurn = (callback: () => void): unknown => this.#host.setTimer(0, callback);
      return new UnreachableAssociation(inNextTurn, remote, handler, this.#limits.maxMessageBytes);
    }
  }
}

/** An SCTP endpoint on a link. */
interface BoundEndpoint {
  readonly endpoint: SctpEndpoint;
  readonly link: TakenPort['link'];
  /** Aborts all associations, and releases the port. */
  readonly release: () => void;
}

/** The addresses for other machines. It contains loopback addresses only if there are no others. */
function reachableAddresses(addresses: readonly IpAddress[]): readonly IpAddress[] {
  const others = addresses.filter((address) => address !== '::1' && !address.startsWith('127.'));
  return others.length > 0 ? others : addresses;
}

function transportErrorOfSctp(action: string, error: unknown): TransportError {
  if (!(error instanceof SctpError)) return transportErrorOf(action, error);
  switch (error.code) {
    case 'address-in-use':
    case 'address-not-available':
    case 'invalid-argument':
      return new TransportError(error.code, `${action}: ${error.message}`, { cause: error });
    default:
      return transportErrorOf(action, error.cause ?? error);
  }
}
