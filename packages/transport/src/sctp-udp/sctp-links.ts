import type { SharedLink } from '@rserpool/sctp';
import type { IpAddress } from '@rserpool/wire';
import type { LinkShare } from './link-share.ts';

/** An SCTP port on a link. */
export interface TakenPort {
  readonly link: SharedLink;
  readonly port: number;
  /** Call this when the link is no longer needed. */
  readonly giveBack: () => void;
}

/** Provides links for the endpoints of a transport. */
export interface SctpLinks {
  /** Whether packets travel in UDP. A link then gets only its own process's packets, whatever their SCTP port. */
  readonly isEncapsulated?: boolean;
  /** Returns a port for an association without an endpoint. @throws SctpError */
  forClient(): TakenPort;
  /** Returns a port for an endpoint at these addresses. Port 0 chooses a free one. @throws SctpError */
  forEndpoint(addresses: readonly IpAddress[], port: number): TakenPort;
}

/** @throws SctpError */
export function takePort<Link extends SharedLink>(
  share: LinkShare<Link>,
  choose: (link: Link) => number,
): TakenPort {
  const link = share.take();
  const giveBack = (): void => share.giveBack();
  try {
    return { link, port: choose(link), giveBack };
  } catch (error) {
    giveBack();
    throw error;
  }
}
