import type { AccessRules } from '../access/access-rules.ts';
import { Handlespace } from '../handlespace/handlespace.ts';
import type { Channel } from '../port/channel.ts';
import { AsapSide } from './asap/asap-side.ts';
import { ElementChanges } from './element-changes.ts';
import { EnrpSide } from './enrp/enrp-side.ts';
import type { RegistrarHost, RegistrarSettings } from './registrar-options.ts';
import { RegistrarStatistics } from './registrar-statistics.ts';
import { Withdrawals } from './withdrawals.ts';

/**
 * The inside of a registrar. Each part gets this object and uses it to reach the other parts, as in `core.asap.monitor`
 * or `core.enrp.peers`. Constructors of parts must not use other parts, which may not exist yet.
 */
export class RegistrarCore {
  readonly host: RegistrarHost;
  readonly settings: RegistrarSettings;
  /** This registrar's own identifier. */
  readonly id: number;
  readonly handlespace: Handlespace;
  readonly statistics = new RegistrarStatistics();
  readonly changes: ElementChanges;
  readonly withdrawals: Withdrawals;
  readonly asap: AsapSide;
  readonly enrp: EnrpSide;
  /** The field for messages that name the operation scope. */
  readonly named: { readonly scope?: string };
  /** Undefined: everybody may do everything. */
  access: AccessRules | undefined;
  #phase: 'initializing' | 'serving' | 'stopped' = 'initializing';

  constructor(host: RegistrarHost, settings: RegistrarSettings) {
    const { limits, policies, registrarId } = settings;
    this.host = host;
    this.settings = settings;
    this.id = registrarId;
    this.named = settings.scope === undefined ? {} : { scope: settings.scope };
    this.handlespace = new Handlespace({
      host,
      limits,
      policies,
      increments: 1, // a user takes only the first element, and counting all that are listed would cancel out
      onExpired: (element) => this.changes.left(element, 'expired'),
    });
    this.changes = new ElementChanges(this);
    this.withdrawals = new Withdrawals(host, this.handlespace);
    this.asap = new AsapSide(this);
    this.enrp = new EnrpSide(this);
  }

  /** `initializing` while the handlespace is loaded from a mentor; `stopped` for good. */
  get phase(): 'initializing' | 'serving' | 'stopped' {
    return this.#phase;
  }

  /**
   * The handlespace is loaded.
   * @param mentorId undefined if there was no mentor to load it from
   */
  serve(mentorId: number | undefined): void {
    this.#phase = 'serving';
    this.host.log('info', 'registrar serving', { mentorId });
    this.settings.onEvent({ type: 'serving', mentorId });
    this.enrp.serve();
    this.asap.serve();
  }

  stop(): void {
    if (this.#phase === 'stopped') return;
    this.#phase = 'stopped';
    this.asap.stop();
    this.enrp.stop();
    this.handlespace.close();
  }

  /** Logs and counts something that the access rules or the name of the operation scope forbid. */
  denied(kind: 'access' | 'scope', text: string, { remote }: Pick<Channel<never>, 'remote'>): void {
    this.statistics[kind === 'access' ? 'accessDenials' : 'scopeConflicts']++;
    this.host.log('warn', 'request denied', { text, peer: remote });
  }

  /** Whether a client or peer has too much unread data. It then gets no further elements until it has read some. */
  isBehind(channel: Pick<Channel<never>, 'unreadBytes'>): boolean {
    return channel.unreadBytes > this.settings.limits.unreadBytesToAnswer;
  }
}
