import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import type { DataPlane, DataPlaneOptions } from '../forwarding/data-plane.ts';
import { lacksAddress } from '../forwarding/relay/open-socket.ts';
import { ProblemLog } from '../problem-log.ts';
import { MovingAddress } from './moving-address.ts';
import type { Partnership } from './partnership.ts';

const checkIntervalMs = 500;
/** An address that something else manages may be away for a moment, as when that reloads. It counts as lost at this many checks in a row. */
const missesUntilLost = 3;
/** After its ports could not be opened, a dispatcher leaves the turn to its partner for this long. */
const retryMs = 1_000;
/** How long a takeover waits for an external address if the partner could serve instead. */
const shortWaitMs = 2_000;
/** The same if it could not. With its defaults, keepalived needs 1 s to check readiness, and then 3.6 s to become the master. */
const longWaitMs = 15_000;
/** If a switch restarts, both dispatchers lose their carrier. The partner has noticed and reported that within this time. */
const carrierReportMs = 750;
const addressPollMs = 5;
/** A dispatcher that lacks an external address takes another turn when neither has been active at this many checks in a row. */
const idleChecksUntilTurn = 2;

export interface ServiceContext {
  readonly log: Log;
  /** Whether this is the dispatcher that has to serve. */
  isActive(): boolean;
  /** Undefined without a second dispatcher. */
  partnership(): Partnership | undefined;
  /** This dispatcher cannot serve. With undefined, it can again. */
  onObstacle(obstacle: string | undefined): void;
}

/** The addresses and ports at which a dispatcher serves. It opens and closes them, and notices when the host takes them away. */
export class Service {
  readonly #plane: DataPlane;
  readonly #context: ServiceContext;
  /** Addresses that the dispatcher adds to an interface itself. */
  readonly #moving: MovingAddress[] = [];
  /** Addresses that the machine has anyway, or that something else moves. */
  readonly #external: string[] = [];
  readonly #obstacles: ProblemLog;
  readonly #carrierProblems: ProblemLog;
  #timer: NodeJS.Timeout | undefined;
  /** 'awaiting' an external address comes before 'opening'. 'retrying' is 'opening' after the last attempt has failed. */
  #state: 'closed' | 'awaiting' | 'opening' | 'retrying' | 'open' = 'closed';
  /** How often it has begun or stopped to serve: what takes a while looks whether it is still wanted. */
  #turns = 0;
  /** Of the last attempt to open the ports. */
  #failure: { readonly text: string; readonly atMs: number } | undefined;
  #misses = 0;
  #idleChecks = 0;
  /** Since when it has lacked a carrier, while its partner seemed able to serve. */
  #replaceableSinceMs = Infinity;
  /** Each ends a wait for the next change of an address. */
  readonly #wakers: (() => void)[] = [];

  constructor(plane: DataPlane, context: ServiceContext) {
    this.#plane = plane;
    this.#context = context;
    this.#obstacles = new ProblemLog(context.log, 'take calls');
    this.#carrierProblems = new ProblemLog(context.log, 'reach the network');
  }

  /** Why this dispatcher cannot serve. */
  get obstacle(): string | undefined {
    return this.#obstacles.problem;
  }

  /** Whether clients can reach it. */
  get isServing(): boolean {
    return this.#state === 'open' && this.obstacle === undefined;
  }

  /**
   * Whether it serves, or is about to. An attempt counts before an external address has arrived, because whatever moves that
   * address may follow the readiness probe.
   */
  get isReady(): boolean {
    const hasBegun = this.#state !== 'closed' && this.#state !== 'retrying';
    return hasBegun && this.obstacle === undefined && this.#moving.every(({ isHeld }) => isHeld);
  }

  /** Whether one of a pair has the turn, but knows that packets cannot reach it. The silence of its calls means nothing then. */
  get isCutOff(): boolean {
    const lacksCarrier = this.#carrierProblems.problem !== undefined;
    return this.#context.partnership() !== undefined && (this.#state === 'awaiting' || lacksCarrier);
  }

  /** Prepares what a standby needs too. @throws Error that says what is missing */
  async prepare({ address, interface: outer, innerHost, innerInterface }: DataPlaneOptions): Promise<void> {
    const { log } = this.#context;
    const { addressRules: rules } = this.#plane;
    const onChange = (): void => this.#check();
    for (const [host, interfaceName] of [
      [address.host, outer],
      [innerHost, innerInterface],
    ]) {
      if (host === undefined) continue;
      if (interfaceName === undefined) this.#external.push(host);
      else this.#moving.push(await MovingAddress.open({ host, interfaceName, rules, log, onChange }));
    }
    await this.#plane.open();
    rules?.on('change', () => this.#moving.forEach((each) => each.update()));
    for (const each of this.#moving) each.start();
    this.#timer = setInterval(() => {
      this.#misses = this.#state === 'open' && this.#external.some(lacksAddress) ? this.#misses + 1 : 0;
      this.#idleChecks = this.#isPairIdle() ? this.#idleChecks + 1 : 0;
      this.#check();
    }, checkIntervalMs);
  }

  /**
   * Takes the addresses, and opens the ports.
   * @param occasion at startup, a missing address is most likely a wrong option
   * @returns false if the other dispatcher serves again meanwhile
   * @throws Error if an address or port cannot be used. That is an obstacle for a moment
   */
  async open(occasion: 'startup' | 'takeover'): Promise<boolean> {
    const turn = ++this.#turns;
    const isWanted = (): boolean => this.#context.isActive() && turn === this.#turns;
    const awaitsAddress = occasion === 'takeover' && this.#missingAddress() !== undefined;
    if (awaitsAddress) this.#state = 'awaiting';
    else this.#state = this.#failure === undefined ? 'opening' : 'retrying';
    for (const address of this.#moving) address.take(isWanted);
    this.#plane.protocol.onActive();
    try {
      await this.#untilHeld(isWanted);
      if (awaitsAddress) await this.#untilMovedHere(isWanted);
      await this.#plane.serve(isWanted);
    } catch (error) {
      if (!isWanted()) return false;
      this.#failure = { text: messageOf(error), atMs: performance.now() };
      this.#check();
      throw error;
    }
    if (!isWanted()) return false;
    this.#state = 'open';
    this.#failure = undefined;
    return true;
  }

  /** Tells the neighbours once more of the addresses that it has added. */
  announce(): void {
    for (const address of this.#moving) address.announceAgain();
  }

  /** Keeps connections, and the address that their end is told from, until their clients can connect to the successor. */
  async makeWay(untilSuccessorListens: () => Promise<void>): Promise<void> {
    const turn = ++this.#turns;
    this.#state = 'closed';
    if (this.#plane.stopListening !== undefined) {
      this.#plane.stopListening();
      await untilSuccessorListens();
    }
    if (turn === this.#turns) this.close();
  }

  /** Closes the ports, and gives the addresses up. */
  close(): void {
    this.#turns++;
    this.#state = 'closed';
    this.#plane.standBy();
    for (const address of this.#moving) address.release();
    this.#wake();
  }

  /** Ends its helper processes too. */
  stop(): void {
    clearInterval(this.#timer);
    this.#plane.standBy(); // while the host has the address from which clients are told
    for (const address of this.#moving) address.close();
    this.close();
    this.#plane.close();
  }

  /** Neighbours have been told of the addresses by then, so answers to the first packets come here. @throws Error if one cannot be added */
  async #untilHeld(isWanted: () => boolean): Promise<void> {
    while (isWanted() && !this.#moving.every(({ isHeld }) => isHeld)) {
      const problem = this.#addressProblem();
      if (problem !== undefined) throw new Error(problem);
      await new Promise<void>((resolve) => this.#wakers.push(resolve));
    }
  }

  /** Waits for the external addresses. @throws Error if one does not come */
  async #untilMovedHere(isWanted: () => boolean): Promise<void> {
    const startMs = performance.now();
    for (let polls = 0; isWanted(); polls++) {
      const problem = this.#missingAddress();
      if (problem === undefined) {
        this.#state = 'opening';
        this.#plane.protocol.calls.restartClocks();
        return;
      }
      const partnership = this.#context.partnership();
      const couldPartnerServe = partnership?.partner.state === 'standby' && !partnership.isPartnerEnding;
      // The short wait counts polls, so it is longer on a busy host, where the address also moves later.
      const isTurnOver = couldPartnerServe && polls * addressPollMs >= shortWaitMs;
      if (isTurnOver || performance.now() - startMs >= longWaitMs) throw new Error(problem);
      await sleep(addressPollMs);
    }
  }

  #wake(): void {
    for (const wake of this.#wakers.splice(0)) wake();
  }

  #check(): void {
    this.#wake();
    const before = this.obstacle;
    const lostCarrier = this.#checkCarrier();
    const obstacle = this.#addressProblem() ?? lostCarrier ?? this.#recentFailure() ?? this.#lostAddress();
    if (obstacle === undefined) this.#obstacles.onSuccess();
    else this.#obstacles.onFailure(obstacle);
    if ((obstacle === undefined) !== (before === undefined)) this.#context.onObstacle(obstacle);
  }

  #addressProblem(): string | undefined {
    return this.#moving.find(({ problem }) => problem !== undefined)?.problem;
  }

  /** @returns the obstacle, if any. To yield closes all connections, so a dispatcher that nobody would replace waits for the carrier */
  #checkCarrier(): string | undefined {
    const problem = this.#moving.find(({ carrierProblem }) => carrierProblem !== undefined)?.carrierProblem;
    const nowMs = performance.now();
    const isReplaceable = problem !== undefined && this.#context.partnership()?.mayBeReplaced === true;
    this.#replaceableSinceMs = isReplaceable ? Math.min(this.#replaceableSinceMs, nowMs) : Infinity;
    if (problem === undefined) {
      if (this.isCutOff) this.#plane.protocol.calls.restartClocks();
      this.#carrierProblems.onSuccess();
      return undefined;
    }
    if (!this.#context.isActive() || nowMs - this.#replaceableSinceMs >= carrierReportMs) return problem;
    this.#carrierProblems.onFailure(problem);
    return undefined;
  }

  /** Whether neither of two dispatchers tries to serve. The one that has just failed notices that later, so they take turns. */
  #isPairIdle(): boolean {
    const partner = this.#context.partnership()?.partner;
    if (partner === undefined || partner.state === 'active') return false;
    return this.obstacle !== undefined && this.#recentFailure() === undefined;
  }

  #recentFailure(): string | undefined {
    const failure = this.#failure;
    return failure !== undefined && performance.now() - failure.atMs < retryMs ? failure.text : undefined;
  }

  /**
   * A standby lacks an external address as a rule. One that has had to give up waits for it, unless its partner has it. But both must
   * not wait for ever, since whatever moves the address may be waiting for one of them to be ready.
   */
  #lostAddress(): string | undefined {
    const partnership = this.#context.partnership();
    const isPartnerServing = partnership?.partner.state === 'active' && partnership.isPartnerListening;
    const isWaiting =
      this.obstacle !== undefined && !isPartnerServing && this.#idleChecks < idleChecksUntilTurn;
    return isWaiting || this.#misses >= missesUntilLost ? this.#missingAddress() : undefined;
  }

  #missingAddress(): string | undefined {
    const host = this.#external.find(lacksAddress);
    return host === undefined ? undefined : `this machine does not have the address ${host}`;
  }
}
