import type { Host } from '@rserpool/pool-engine';
import type { SipServer } from '../sessions/call.ts';
import { retransmissionMs } from '../sessions/call-table.ts';
import type { CallTable } from '../sessions/call-table.ts';
import type { AddressState } from '../sessions/protocol.ts';
import { AddressClaim, contestMs } from './address-claim.ts';
import type { Separation } from './address-claim.ts';
import { replicationVersion } from './partner-messages.ts';
import type { Heartbeat, PartnerMessage, Role } from './partner-messages.ts';
import { Replication } from './replication.ts';
import type { PartnershipEvents, ProbeResult } from './partnership-events.ts';
import { defaultTakeoverMs, type Times, timesFor } from './takeover-times.ts';

export interface PartnershipOptions {
  /** Different for each. Of two that start together, the lower one becomes active. */
  readonly id: number;
  /** Take over after this long without a word from the active dispatcher. Both use the shorter of their times. Default 300. */
  readonly takeoverMs?: number | undefined;
}

/** What one dispatcher knows of the other. */
export interface PartnerStatus {
  readonly state: Role | 'absent';
  /** Of the replication format that both speak; undefined until the partner has said. */
  readonly version?: number | undefined;
}

const aliveIntervalMs = 50;
/** If a server answers this long after the partner's last word, only the partner is silent. */
const provenMs = 100;
/** A dispatcher that was stopped first reads for this long what has arrived meanwhile, before it takes over. */
const wakeMs = 150;
/** A partner that is silent for this long is not only busy, if others answer. */
const deadMs = 10_000;
/** Both notice a server that dies or comes back within this time of each other. */
const worseMs = 1_000;
/** The virtual IP is probed when two heartbeats are missing. */
const probeAfterMs = 2 * aliveIntervalMs;
/** A firewall can reset a connection too. A partner that lives has this long to answer a probe then. */
const lastProbeMs = 20;
/** A takeover raises the epoch by at most two. The dispatcher that has kept the calls meanwhile must stay ahead. */
const defenceEpochs = 3;
/** Packet counts are copied every five seconds. */
const beatsPerCount = 100;
const beatsPerBeacon = 2;
const noAnswer = 'the other dispatcher does not answer';

/**
 * Two dispatchers: one serves, the other has a copy of its calls and takes over when it dies or hangs.
 *
 * Whoever was stopped for a while may neither serve, since the other one does by now, nor take over, since the silence was its own. So each watches
 * its own clock. The same is true for one whose network cable was pulled, so each listens to the servers too.
 *
 * Silence on their connection is no proof of death: the standby then probes the virtual IP, and waits for as long as that is answered, or
 * beacons come. If those ways are cut too, both serve, and {@link AddressClaim} decides who gets the traffic.
 *
 * One that cannot serve, as without its network interface, is 'starting' until it can. So its partner takes over
 * from it, and neither hands over to it nor counts it as a standby.
 */
export class Partnership {
  readonly replication: Replication;
  /** Whether the partner serves with all its ports open. */
  isPartnerListening = false;
  /** Whether the partner has handed over because its process is about to end. */
  isPartnerEnding = false;
  /** False until it first leaves serving to its partner. */
  hasYielded = false;
  readonly #host: Host;
  readonly #options: PartnershipOptions;
  readonly #calls: CallTable;
  readonly #events: PartnershipEvents;
  #times: Times;
  #role: Role = 'starting';
  #epoch = 0;
  /** When this process last looked at the clock. */
  #awakeAtMs: number;
  /** When it last woke after a stop during which the partner may have taken over. */
  #wokeAtMs = -Infinity;
  /** When another dispatcher last said that it serves, as far as this process was awake to hear it. */
  #heardAtMs: number;
  /** When this one last said that it lives. */
  #spokeAtMs = -Infinity;
  /** When the partner last said anything. */
  #toldAtMs = -Infinity;
  /** When a server last answered; undefined if none ever did. */
  #answeredAtMs: number | undefined;
  #servesSinceMs = 0;
  /** Its network worked when it began to serve. One that started without a network must not replace one that had calls meanwhile. */
  #isProven = false;
  #hasPartner = false;
  #isStopped = false;
  #canServe = true;
  #isListening = false;
  #partnerRole: Role | undefined;
  /** The partner cannot know a call that this one does not. */
  #hasAllCalls = false;
  #servers: PartnerMessage | undefined;
  #reachedByPartner: readonly number[] = [];
  #worseSinceMs = Infinity;
  #beats = 0;
  /** Set at each takeover. */
  #claim: AddressClaim | undefined;
  /** When the partner's last probe, answer or beacon came. */
  #probedAtMs = -Infinity;
  /**
   * What has become of the partner since its last message. 'closing': its connection has ended, and the last probe is under way. 'dead'
   * also stands for one that was never heard. 'serving': it has served on without a connection, so this one's copy is outdated.
   */
  #fate: 'unknown' | 'closing' | 'dead' | 'serving' = 'dead';
  /** Names the separation for which the epoch has been raised. */
  #defendedSinceMs: number | undefined;

  constructor(host: Host, options: PartnershipOptions, calls: CallTable, events: PartnershipEvents) {
    this.#host = host;
    this.#options = options;
    this.#times = timesFor(options.takeoverMs);
    this.#events = events;
    this.#calls = calls;
    this.replication = new Replication(
      host,
      calls,
      (message) => events.send(message),
      () => this.#role === 'active',
    );
    this.#awakeAtMs = this.#heardAtMs = host.nowMs();
    host.setTimer(0, () => this.#beat());
  }

  get role(): Role {
    return this.#role;
  }

  get partner(): PartnerStatus {
    const isHeard = this.#host.nowMs() - this.#toldAtMs < this.#times.cutOffMs;
    return isHeard && this.#partnerRole !== undefined
      ? { state: this.#partnerRole, version: this.replication.isAgreed ? replicationVersion : undefined }
      : { state: 'absent' };
  }

  /** Whether one serves, and the other could take over without losing a call. */
  get isStandbyReady(): boolean {
    return (
      this.#canServe &&
      this.replication.isInStep &&
      this.partner.state === (this.#role === 'active' ? 'standby' : 'active')
    );
  }

  /** Whether it has taken over without a whole copy, a moment ago: the partner may wake, and bring the rest. */
  get mayLackCalls(): boolean {
    return !this.#hasAllCalls && this.#host.nowMs() - this.#servesSinceMs < retransmissionMs;
  }

  /** Whether the packets for the virtual IP come to this dispatcher, if it serves. */
  get addressState(): AddressState {
    return this.#role === 'active' ? (this.#claim?.state ?? 'own') : 'own';
  }

  /** Whether the partner lives, although it has no connection to this one. */
  get isSplit(): boolean {
    return this.partner.state === 'absent' && this.#host.nowMs() - this.#probedAtMs < this.#times.cutOffMs;
  }

  /** Whether the partner may take over if this one yields. A standby that reaches no server would not help. */
  get mayBeReplaced(): boolean {
    const { state } = this.partner;
    if (state === 'standby') return this.#reachedByPartner.length > 0 || this.#answeredAtMs === undefined;
    return this.#hasPartner && state !== 'starting';
  }

  /** Set while this one serves, and the partner may do so too. It begins early enough for a beacon to prevent that. */
  get #separation(): Separation | undefined {
    const silenceMs = this.#host.nowMs() - this.#toldAtMs;
    if (this.#role !== 'active' || silenceMs < this.#times.takeoverMs - probeAfterMs) return undefined;
    return {
      sinceMs: this.#toldAtMs,
      probedAtMs: this.#probedAtMs,
      mayPartnerLive: this.#fate !== 'dead',
      hearsServers: this.#host.nowMs() - (this.#answeredAtMs ?? Infinity) < this.#times.cutOffMs,
    };
  }

  /** Whether all servers have fallen silent. A partner that still reaches them should then take over. */
  get #missesServers(): boolean {
    return this.#host.nowMs() - (this.#answeredAtMs ?? Infinity) >= this.#times.takeoverMs;
  }

  /** It takes no further part. */
  stop(): void {
    this.#isStopped = true;
  }

  /** There is a new connection to the partner. */
  onConnected(): void {
    this.#checkSleep();
    this.#tell();
    this.#tellServers();
    if (this.#role === 'active') this.replication.sendList();
  }

  /** This dispatcher has opened all its ports. */
  onListening(): void {
    this.#isListening = true;
    this.#tell();
  }

  /** The partner probes the virtual IP. @returns whether to answer, which makes it wait */
  onProbe(): boolean {
    if (!this.isActive()) return false;
    this.#hasPartner = true;
    this.#probedAtMs = this.#host.nowMs();
    return !this.#missesServers;
  }

  /** The partner says that it gets the clients' traffic. */
  onBeacon(): void {
    if (this.isActive() && this.#separation !== undefined && this.#claim?.isEstablished === false)
      this.#follow('the other dispatcher still carries the calls');
    this.onProbeResult('served');
  }

  onProbeResult(result: ProbeResult): void {
    if (this.#isStopped || this.isActive()) return;
    if (result === 'closed') {
      this.#onLastProbeFailed();
      return;
    }
    this.#hasPartner = true;
    this.#probedAtMs = this.#host.nowMs();
    this.#heardAtMs = Math.max(this.#heardAtMs, this.#probedAtMs);
    if (!this.isSplit) return;
    this.#fate = 'serving';
    this.#hasAllCalls = this.replication.isInStep = false;
    this.hasYielded = true;
  }

  /** A client wants a server. */
  onRequest(): void {
    this.#claim?.onRequest();
  }

  /**
   * A server has answered this dispatcher, so its network works.
   * @param reachesAddress whether that server answers the virtual IP too; undefined if it is not asked from there
   */
  onAnswer(reachesAddress?: boolean): void {
    if (reachesAddress !== undefined) this.#claim?.onAnswer(reachesAddress);
    const nowMs = (this.#answeredAtMs = this.#host.nowMs());
    if (this.#role !== 'active' || this.#isProven || nowMs - this.#servesSinceMs >= this.#times.startMs)
      return;
    this.#isProven = true;
    this.#epoch++;
  }

  /** An attempt to connect to the partner has failed. @param wasRefused whether its host has said that nobody listens */
  onUnreachable(wasRefused: boolean): void {
    const hasBeenHeard = this.#toldAtMs > -Infinity;
    if (hasBeenHeard && this.#separation !== undefined) this.#fate = wasRefused ? 'dead' : 'unknown';
  }

  /** The partner's connection has ended. */
  onPartnerGone(): void {
    if (this.#isStopped) return;
    this.#checkSleep();
    // The next one may be another release.
    this.#partnerRole = undefined;
    this.replication.isAgreed = false;
    this.#reachedByPartner = [];
    this.isPartnerEnding = false;
    const { takeoverMs } = this.#times;
    const nowMs = this.#host.nowMs();
    if (nowMs - this.#wokeAtMs < takeoverMs) {
      // The partner has given up a process that was stopped, and has served since. So this one begins anew, and does not take over with old calls.
      this.#heardAtMs = nowMs;
      if (this.#role === 'standby') this.#role = 'starting';
    } else if (nowMs - this.#toldAtMs < takeoverMs) {
      // Its process seems dead. If we heard nothing from it before, that may not be so: connections also end because of silence.
      this.#hasPartner = false;
      this.#fate = 'closing';
      const { address } = this.#events;
      if (this.#role === 'standby' && address !== undefined) {
        address.probe();
        // The second timer lets a process that was kept waiting read the answer first.
        this.#host.setTimer(lastProbeMs, () => this.#host.setTimer(1, () => this.#onLastProbeFailed()));
      } else this.#onLastProbeFailed();
    }
  }

  /**
   * Stops to serve, and has the partner take over at once, if that has all calls.
   * @returns whether it did
   */
  handOver(reason: string, { isEnding = false } = {}): boolean {
    if (!this.isActive() || !this.isStandbyReady) return false;
    this.replication.sendPackets(true);
    this.#follow(reason, true);
    this.#heardAtMs += this.#times.startMs; // the partner has much to open now
    this.replication.send({ type: 'handover', isEnding });
    return true;
  }

  /** This dispatcher cannot serve, and leaves that to its partner. @param obstacle undefined: it can again */
  onObstacle(obstacle: string | undefined): void {
    const wasActive = this.isActive();
    const handsOver = wasActive && this.isStandbyReady;
    this.#canServe = obstacle === undefined;
    this.#heardAtMs = this.#host.nowMs(); // its network may have been away too, so it listens before it serves
    if (obstacle === undefined) return;
    if (handsOver) this.replication.sendPackets(true);
    this.#role = 'starting';
    this.hasYielded = true;
    if (wasActive) this.#events.onStandby(obstacle);
    if (handsOver) this.replication.send({ type: 'handover' });
    this.#tell();
  }

  /** Whether a server's calls may go on through the partner. The server is not dead then, whatever this one hears. */
  mayReach(elementId: number): boolean {
    return this.reaches(elementId) || this.addressState === 'displaced';
  }

  /** Whether a server answers the partner. */
  reaches(elementId: number): boolean {
    return this.partner.state !== 'absent' && this.#reachedByPartner.includes(elementId);
  }

  /**
   * Call this after each round of probes. A dispatcher that alone has lost servers hands over.
   * @param reached the servers that answer this one @param missed those that don't
   */
  onServers(pool: readonly SipServer[], reached: readonly number[], missed: readonly number[]): void {
    const servers = { type: 'servers', pool, reached } as const;
    const isNew = JSON.stringify(servers) !== JSON.stringify(this.#servers);
    this.#servers = servers;
    if (isNew) this.#tellServers();
    const nowMs = this.#host.nowMs();
    const isWorse = missed.some((id) => this.reaches(id)) && reached.every((id) => this.reaches(id));
    this.#worseSinceMs = isWorse ? Math.min(this.#worseSinceMs, nowMs) : Infinity;
    if (nowMs - this.#worseSinceMs >= worseMs) this.handOver('the other dispatcher reaches more servers');
  }

  onMessage(message: PartnerMessage): void {
    if (this.#isStopped) return;
    this.#onHeard(message.type === 'alive' && message.role === 'active');
    // Its next 'alive' may wait behind a long list.
    if (message.type === 'call' && this.#partnerRole === 'active') this.#heardAtMs = this.#toldAtMs;
    if (message.type === 'alive') {
      const wasAgreed = this.replication.isAgreed;
      this.isPartnerListening = message.isListening;
      this.#onHeartbeat(message);
      this.replication.onAlive(message);
      this.#hasAllCalls ||= this.replication.isInStep;
      if (!wasAgreed) this.#tellServers();
    } else if (message.type === 'servers') {
      this.#reachedByPartner = message.reached;
      this.#events.onServers?.(message.pool);
    } else if (message.type !== 'handover') this.replication.onMessage(message);
    // If this one was stopped meanwhile, the partner has given up waiting, and serves again.
    else if (this.#role === 'standby' && this.#toldAtMs - this.#wokeAtMs >= wakeMs) {
      this.isPartnerEnding = message.isEnding ?? false;
      this.#serve('the other dispatcher has handed over', true);
    }
  }

  /**
   * Call this before anything is sent to clients or servers.
   * @returns whether this dispatcher serves
   */
  isActive(): boolean {
    this.#checkSleep();
    if (this.#role !== 'active' || this.#isStopped) return false;
    // When there is much to do, timers come late.
    if (this.#host.nowMs() - this.#spokeAtMs >= aliveIntervalMs) this.#tell();
    return true;
  }

  #onLastProbeFailed(): void {
    if (this.#isStopped || this.#fate !== 'closing') return;
    this.#checkSleep();
    this.#fate = 'dead';
    const hasSlept = this.#wokeAtMs > this.#toldAtMs;
    if (this.#role === 'standby' && !hasSlept) this.#serve('the other dispatcher has died');
  }

  /** @param isRival the partner says that it serves */
  #onHeard(isRival: boolean): void {
    this.#checkSleep();
    if (isRival || this.#separation !== undefined) this.#claim?.onReunion();
    this.#fate = 'unknown';
    this.#hasPartner = true;
    this.#toldAtMs = this.#host.nowMs();
  }

  #onHeartbeat({ id, role, epoch, takeoverMs }: Heartbeat): void {
    this.#partnerRole = role;
    // A dispatcher that wakes has to know whether the other one has taken over.
    const commonMs = Math.min(takeoverMs, this.#options.takeoverMs ?? defaultTakeoverMs);
    if (commonMs < this.#times.takeoverMs)
      this.#host.log('warn', "uses the other dispatcher's shorter time for a takeover", { takeoverMs });
    this.#times = timesFor(commonMs);
    const isFirst = id > this.#options.id;
    if (role === 'active') {
      this.#heardAtMs = this.#host.nowMs();
      if (this.#role === 'active' && (epoch < this.#epoch || (epoch === this.#epoch && isFirst))) return; // it will follow
      this.#epoch = epoch;
      if (this.#role !== 'standby') this.#follow('another dispatcher serves');
    } else if (epoch > this.#epoch)
      this.#heardAtMs = this.#host.nowMs(); // it has served later than this one, so it knows the calls, and takes over
    else if (role === 'starting' && this.#role === 'starting' && (epoch < this.#epoch || isFirst))
      this.#serve('no other dispatcher serves');
  }

  /** Tells the partner that this one lives, and looks whether the partner does. */
  #beat(): void {
    if (this.#isStopped) return;
    this.#checkSleep();
    this.#checkNetwork();
    // An outdated copy is the last resort, so a partner that has only paused gets time to serve again.
    const graceMs = this.#fate === 'serving' ? this.#times.cutOffMs : 0;
    const silenceMs = this.#host.nowMs() - this.#heardAtMs - graceMs;
    const isProven = this.#answeredAtMs === undefined || this.#answeredAtMs > this.#heardAtMs + provenMs;
    // Without a whole copy, a needless takeover costs calls, and copying keeps both busy.
    const patienceMs = this.replication.list > 0 ? this.#times.takeoverMs : this.#times.startMs;
    if (this.#role === 'starting' && silenceMs >= this.#times.startMs)
      this.#serve(this.#fate === 'serving' ? noAnswer : 'there is no other dispatcher');
    else if (this.#role === 'standby' && silenceMs >= patienceMs && isProven) this.#serve(noAnswer);
    this.#tell();
    if (this.#role === 'active') this.#defendAddress();
    else if (this.#host.nowMs() - this.#toldAtMs >= probeAfterMs) this.#events.address?.probe();
    if (this.#role === 'active' && ++this.#beats % beatsPerCount === 0) this.replication.sendPackets();
    this.#host.setTimer(aliveIntervalMs, () => this.#beat());
  }

  #defendAddress(): void {
    const before = this.addressState;
    const defends = this.#claim?.update(this.#separation) === true;
    if (before !== 'own' && this.addressState === 'own') this.#calls.restartClocks();
    const hasTraffic =
      this.#claim?.isEstablished === true && this.addressState === 'own' && !this.#missesServers;
    if (hasTraffic && this.#beats % beatsPerBeacon === 0) this.#events.address?.sendBeacon();
    if (!defends || this.#defendedSinceMs === this.#toldAtMs) return;
    this.#defendedSinceMs = this.#toldAtMs;
    this.#epoch += defenceEpochs;
  }

  #tell(): void {
    this.#spokeAtMs = this.#host.nowMs();
    this.#events.send({
      type: 'alive',
      id: this.#options.id,
      role: this.#role,
      epoch: this.#canServe ? this.#epoch : 0, // the partner would wait for one that has served later
      version: replicationVersion,
      takeoverMs: this.#options.takeoverMs ?? defaultTakeoverMs,
      list: this.replication.list,
      copied: this.replication.copied,
      isListening: this.#role === 'active' && this.#isListening,
    });
  }

  #tellServers(): void {
    if (this.#servers !== undefined) this.replication.send(this.#servers);
  }

  #checkSleep(): void {
    const nowMs = this.#host.nowMs();
    const sleptMs = nowMs - this.#awakeAtMs - aliveIntervalMs;
    this.#awakeAtMs = nowMs;
    if (sleptMs < aliveIntervalMs) return;
    if (sleptMs >= this.#times.takeoverMs - aliveIntervalMs) {
      this.#wokeAtMs = nowMs;
      this.#hasAllCalls = this.replication.isInStep = false;
    }
    // Its own sleep is no silence of the partner, whose messages it may read in a moment.
    const limitMs = this.#role === 'starting' ? this.#times.startMs : this.#times.takeoverMs;
    this.#heardAtMs = Math.max(this.#heardAtMs + sleptMs, nowMs - limitMs + wakeMs);
    if (this.#answeredAtMs !== undefined) this.#answeredAtMs = nowMs;
    // What counts is how long the partner has heard nothing.
    // One that has started meanwhile, or just before, serves too by now. To stand by drops the messages that have waited.
    const { takeoverMs, startMs } = this.#times;
    const patienceMs = this.#hasPartner ? takeoverMs : startMs - takeoverMs;
    if (this.#role !== 'active' || nowMs - this.#spokeAtMs < patienceMs) return;
    if (this.#reclaimsAfter(sleptMs)) this.#claim?.onReunion();
    else this.#follow(`this process was stopped for ${Math.round(sleptMs)} ms`);
  }

  /** If the pair was split before a pause, the partner lacks calls. It yields again, unless it has had time to establish itself. */
  #reclaimsAfter(sleptMs: number): boolean {
    const wasSeparated = this.#spokeAtMs - this.#toldAtMs >= this.#times.cutOffMs;
    const mayPartnerLive = this.#hasPartner || this.#fate !== 'dead';
    return wasSeparated && mayPartnerLive && this.#claim?.isEstablished === true && sleptMs < contestMs;
  }

  /** One that is cut off begins anew when it hears somebody again: the other one serves by now, or has served all the time. */
  #checkNetwork(): void {
    const nowMs = this.#host.nowMs();
    const silenceMs = nowMs - this.#toldAtMs;
    if (this.#answeredAtMs === undefined || nowMs - this.#answeredAtMs < this.#times.cutOffMs) {
      const unseenMs = Math.min(silenceMs, nowMs - this.#probedAtMs);
      if (unseenMs >= Math.max(deadMs, this.#times.startMs)) this.#hasPartner = false;
      return;
    }
    // A partner that still probes has not taken over.
    const servesAlone = this.#role === 'active' && (!this.#hasPartner || this.isSplit);
    if (silenceMs < this.#times.cutOffMs || servesAlone) return;
    const wasActive = this.#role === 'active';
    this.#role = 'starting';
    this.#hasAllCalls = false;
    this.#heardAtMs = nowMs;
    if (wasActive) this.#events.onStandby('neither a server nor the other dispatcher answers');
  }

  #serve(reason: string, isCopied = false): void {
    if (!this.#canServe) return;
    this.#role = 'active';
    this.#epoch++;
    this.#servesSinceMs = this.#host.nowMs();
    this.#isProven = this.#isListening = false;
    const { address } = this.#events;
    this.#claim = address && new AddressClaim(this.#host, address.clientMedia, () => address.announce());
    this.#claim?.update(this.#separation);
    this.#events.onActive(reason);
    if (isCopied) this.#tell();
    else this.onConnected();
  }

  #follow(reason: string, isHandover = false): void {
    const wasActive = this.#role === 'active';
    this.#role = this.#canServe ? 'standby' : 'starting';
    this.hasYielded = true;
    this.#heardAtMs = this.#host.nowMs();
    if (wasActive) this.#events.onStandby(reason, isHandover);
  }
}
