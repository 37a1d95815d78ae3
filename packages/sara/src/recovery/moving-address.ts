import type { Log } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { AddressAnnouncer } from '@rserpool/transport';
import { outputOf } from '@rserpool/runtime/child-process';
import * as z from 'zod';
import { mainNameOf } from '../forwarding/linux/interface-names.ts';
import type { NftTable } from '../forwarding/linux/nft-table.ts';
import { ProblemLog } from '../problem-log.ts';
import { AddressOwner } from './address-owner.ts';

/** The kernel removes the address after this time, unless we say in time that it stays. So a process that hangs loses it. */
const lifetimeSeconds = 3;
const renewalMs = 500;
/** After this many intervals without a result of `ip`, the address has expired. Unlike a clock, they do not count a pause of this process. */
const maxSilentIntervals = (1_000 * lifetimeSeconds) / renewalMs;
/** Neighbours hear of a new owner this often, as long as the former one may still answer them. */
const announcements = 10;

const interfaces = z.array(
  z.object({
    addr_info: z.array(z.object({ local: z.string().optional(), valid_life_time: z.number() })),
  }),
);

export interface MovingAddressOptions {
  readonly host: string;
  readonly interfaceName: string;
  /** The machine has the address only while this table exists. */
  readonly rules: NftTable | undefined;
  readonly log: Log;
  /** `problem`, `carrierProblem` or `isHeld` may have changed. */
  readonly onChange: () => void;
}

/** An address that only the active dispatcher has. A standby checks that it could take it. */
export class MovingAddress {
  /** Why this machine has lost the address, or could not take it. */
  problem: string | undefined;
  /** Set while the interface has no carrier. The address can be held all the same. */
  carrierProblem: string | undefined;
  readonly #options: MovingAddressOptions;
  readonly #prefix: string;
  readonly #announcer: AddressAnnouncer;
  readonly #ownerProblems: ProblemLog;
  readonly #announcerProblems: ProblemLog;
  #timer: NodeJS.Timeout | undefined;
  #owner: AddressOwner | undefined;
  /** Set from `take` until `release`. */
  #isWanted: (() => boolean) | undefined;
  /** 'unknown' while it is being added or removed, and after a failure. */
  #address: 'absent' | 'unknown' | 'held' = 'absent';
  /** Only one update runs at a time. 'outdated': another one has to follow it. */
  #updating: 'idle' | 'running' | 'outdated' | 'closed' = 'idle';
  #silentIntervals = 0;
  /** Index and hardware address of the interface. */
  #link = '';
  #announced = 0;
  #hasHadCarrier = false;

  private constructor(options: MovingAddressOptions, announcer: AddressAnnouncer) {
    const { host, log } = (this.#options = options);
    this.#prefix = `${host}/${host.includes(':') ? 128 : 32}`;
    this.#announcer = announcer;
    this.#ownerProblems = new ProblemLog(log, `run the helper process for ${host}`);
    this.#announcerProblems = new ProblemLog(log, `announce ${host} to the network`);
  }

  /** @throws Error if there is no such interface, if it has the address for good, or without root or CAP_NET_ADMIN and CAP_NET_RAW */
  static async open(options: MovingAddressOptions): Promise<MovingAddress> {
    const { host, interfaceName } = options;
    const list = await outputOf('ip', ['-json', 'address', 'show', 'dev', interfaceName]);
    const own = interfaces.parse(JSON.parse(list)).flatMap(({ addr_info: addresses }) => addresses);
    if (own.some(({ local, valid_life_time: seconds }) => local === host && seconds > lifetimeSeconds))
      throw new Error(
        `${interfaceName} always has the address ${host}, so it cannot move to another machine`,
      );
    await outputOf('ip', ['link', 'set', 'dev', interfaceName, 'up']); // which it is, but not everybody may say so
    return new MovingAddress(options, await AddressAnnouncer.open(mainNameOf(interfaceName)));
  }

  get isHeld(): boolean {
    return this.#address === 'held';
  }

  /** Begins to watch the interface. Call it once the rules exist. */
  start(): void {
    this.#timer = setInterval(() => this.#onInterval(), renewalMs);
    this.update();
  }

  /** Takes the address, and keeps it. @param isWanted asked each time before it is renewed */
  take(isWanted: () => boolean): void {
    this.#isWanted = isWanted;
    this.#announced = 0;
    this.update();
  }

  /** Tells the neighbours once more, if this machine has the address. */
  announceAgain(): void {
    if (this.isHeld) this.#announce();
  }

  release(): void {
    this.#isWanted = undefined;
    if (this.#address === 'held') this.#address = 'unknown';
    this.update();
  }

  /** Adds, renews or removes the address, as is due. */
  update(): void {
    if (this.#updating === 'running') this.#updating = 'outdated';
    if (this.#updating !== 'idle') return;
    this.#updating = 'running';
    void this.#apply()
      .catch((error: unknown) => this.#onFailure(messageOf(error)))
      .then(() => this.#onUpdated());
  }

  close(): void {
    this.#updating = 'closed';
    clearInterval(this.#timer);
    this.#owner?.helper.close();
    this.#announcer.close();
  }

  get #isClosed(): boolean {
    return this.#updating === 'closed';
  }

  #onUpdated(): void {
    if (this.#isClosed) return;
    const isOutdated = this.#updating === 'outdated';
    this.#updating = 'idle';
    this.#options.onChange();
    if (isOutdated) this.update();
  }

  #onInterval(): void {
    if (++this.#silentIntervals > maxSilentIntervals) {
      this.#owner?.helper.kill();
      this.#onFailure(this.#ownerProblems.problem ?? `ip has not answered for ${lifetimeSeconds} s`);
      this.#options.onChange();
    }
    if (this.#updating === 'idle') this.update();
  }

  #onFailure(problem: string): void {
    this.problem = problem;
    this.#silentIntervals = this.#announced = 0;
    if (this.#address === 'held') this.#address = 'unknown';
  }

  /** Returns without a result if there is no owner for the moment. The address outlives a few such updates. */
  async #apply(): Promise<void> {
    const { interfaceName } = this.#options;
    const owner = await this.#currentOwner();
    if (owner === undefined) return;
    const address = `${this.#prefix} dev ${interfaceName}`;
    if (this.#isWanted === undefined && this.#address !== 'absent') {
      // If this fails, the address has gone already, or expires in a moment.
      if ((await owner.ip(`address delete ${address}`).catch(() => '')) === undefined) return;
      this.#address = 'absent';
    }
    const link = await owner.ip(`-oneline -details link show dev ${interfaceName}`);
    if (link === undefined) return;
    this.#checkLink(link);
    const isWanted = this.#isWanted;
    if (isWanted?.() === true && owner.rules === this.#options.rules?.owner) {
      if (this.#address === 'absent') this.#address = 'unknown';
      const isIpv6 = this.#options.host.includes(':');
      // Other programs must not send from an address that moves, and they avoid a deprecated one (RFC 6724 section 5, rule 3).
      const lifetime = `valid_lft ${lifetimeSeconds} preferred_lft ${isIpv6 ? 0 : lifetimeSeconds}`;
      // With IPv6, the kernel would look for a second for another machine that has the address.
      const flags = isIpv6 ? ' nodad' : '';
      if ((await owner.ip(`address replace ${address} ${lifetime}${flags}`)) === undefined) return;
      if (this.#isWanted === isWanted) this.#address = 'held';
      if (this.#announced < announcements) this.#announce();
    }
    this.problem = undefined;
    this.#silentIntervals = 0;
  }

  /** Replaces an owner that has ended, or whose rules have been given up. @throws Error while there are no rules */
  async #currentOwner(): Promise<AddressOwner | undefined> {
    const { interfaceName, rules } = this.#options;
    const old = this.#owner;
    if (old !== undefined && old.rules === rules?.owner && !old.helper.hasEnded) return old;
    if (old !== undefined) {
      old.helper.close();
      const reason = await old.helper.ended;
      if (old.rules === rules?.owner) this.#ownerProblems.onFailure(reason);
      this.#owner = undefined;
    }
    if (rules !== undefined && rules.owner === undefined)
      throw new Error(`its rules of nftables are missing: ${rules.problem ?? 'nft is starting'}`);
    try {
      this.#owner = await AddressOwner.start(this.#prefix, interfaceName, rules?.owner);
    } catch (error) {
      this.#ownerProblems.onFailure(error);
      return undefined;
    }
    this.#ownerProblems.onSuccess();
    if (!this.#isClosed) return this.#owner;
    this.#owner.helper.close();
    return undefined;
  }

  /** @param text as `ip -oneline -details link show` prints it @throws Error if the interface is down */
  #checkLink(text: string): void {
    const { interfaceName } = this.#options;
    const flags = /<([^>]*)>/.exec(text)?.[1]?.split(',') ?? [];
    if (!flags.includes('UP')) throw new Error(`${interfaceName} is down`);
    const hasCarrier = flags.includes('LOWER_UP') && !flags.includes('NO-CARRIER');
    this.#hasHadCarrier ||= hasCarrier;
    // A routed address may be parked on a bridge without ports, or on a similar device that never has a carrier.
    const isParked = !this.#hasHadCarrier && /\\\s+(?:bridge|tun|dummy) /.test(text);
    this.carrierProblem = hasCarrier || isParked ? undefined : `${interfaceName} has no carrier`;
    const link = `${Number.parseInt(text)} ${/ link\/\S+ (\S+)/.exec(text)?.[1] ?? ''}`;
    if (link !== this.#link || this.carrierProblem !== undefined) this.#announced = 0;
    this.#link = link;
  }

  #announce(): void {
    if (this.#isClosed || this.#isWanted?.() !== true) return;
    try {
      this.#announcer.announce(this.#options.host);
      this.#announced++;
      this.#announcerProblems.onSuccess();
    } catch (error) {
      this.#announcerProblems.onFailure(error);
    }
  }
}
