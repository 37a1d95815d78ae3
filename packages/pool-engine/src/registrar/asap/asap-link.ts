import type { AsapMessage, IpAddress, MessageTransport, PoolHandle } from '@rserpool/wire';
import type { Element } from '../../handlespace/element.ts';
import type { Channel } from '../../port/channel.ts';
import { RateLimit } from '../../structures/rate-limit.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { Inquiry } from './inquiries.ts';
import type { Subscription } from './subscriptions.ts';

/** One ASAP association and everything that depends on it. */
export class AsapLink {
  readonly channel: Channel<AsapMessage>;
  /** The ASAP transport that this registrar connected to; undefined if a pool element or user opened the association. */
  readonly openedTo: MessageTransport | undefined;
  /** The address that the association counts for in {@link SharedPlaces}: the peer's first one when it was new. */
  readonly address: IpAddress;
  up = true;
  /** It is being closed because of its identity or operation scope, and what still arrives is ignored. */
  isExpelled = false;
  /** Elements that last registered, or acknowledged a keep-alive, on this association. */
  readonly elements = new Set<Element>();
  /** Pending keep-alives by element. */
  readonly inquiries = new Map<string, Inquiry>();
  readonly subscriptions = new Map<PoolHandle, Subscription>();
  readonly registrations: RateLimit;
  readonly resolutions: RateLimit;
  readonly failureReports: RateLimit;
  /** The time in which the last keep-alive was acknowledged. */
  keepAliveRoundTripMs: number | undefined;

  constructor(core: RegistrarCore, channel: Channel<AsapMessage>, openedTo?: MessageTransport) {
    const { limits } = core.settings;
    this.channel = channel;
    this.openedTo = openedTo;
    this.address = channel.remote.addresses[0] ?? '';
    this.registrations = new RateLimit(core.host, limits.registrationsPerSecond, limits.registrationsBurst);
    this.resolutions = new RateLimit(core.host, limits.resolutionsPerSecond, limits.resolutionsBurst);
    this.failureReports = new RateLimit(
      core.host,
      limits.failureReportsPerSecond,
      limits.failureReportsBurst,
    );
    channel.setIdleCheck?.(() => this.elements.size + this.inquiries.size === 0);
  }

  /** Undefined until it is measured. Plain TCP, without our framing, measures nothing itself. */
  roundTripTimeMs(): number | undefined {
    return this.channel.roundTripTimeMs() ?? this.keepAliveRoundTripMs;
  }

  send(message: AsapMessage): void {
    this.channel.send(message);
  }
}
