import type { ProcessWatch } from '../port/packet-link.ts';
import type { Timer } from '../port/sctp-host.ts';
import type { ControlBlock } from './control-block.ts';
import type { Path } from './path.ts';

/**
 * How many HEARTBEATs a refused path gets, and the time after each: 20 ms, or more on long paths, so that each has time for a round trip. A peer
 * that has never answered a probe gets more than RTO.Initial, because firewalls refuse probes too, and the process behind them may be busy.
 */
const questions = 2;
const leastWaitMs = 20;
const roundTripsWaited = 1.2;
const initialTimeoutsWaited = 1.5;

/**
 * Watches a path for refusals: if the peer's process is killed, its machine refuses our packets. An attacker or a firewall can send the same
 * message, so we check the path at once with HEARTBEATs. If they are not answered, the path fails, and the association ends with its last
 * active path.
 *
 * A confirmation by the link only shortens a check that is under way. So two signs with harmless causes do not add up, unless both come before the
 * peer has answered one HEARTBEAT.
 */
export class PathWatch {
  readonly #block: ControlBlock;
  readonly #path: Path;
  readonly #ask: (path: Path) => void;
  readonly #localAddress: string;
  readonly #udpPort: number;
  readonly #process: ProcessWatch;
  #timer: Timer | undefined;
  /** When the last check began. */
  #refusedAtMs = 0;

  /** Watches an active path, again if its packets now take another route. @param ask sends a HEARTBEAT */
  static follow(block: ControlBlock, path: Path, ask: (path: Path) => void): void {
    const { link } = block;
    if (link.watch === undefined || path.state !== 'active' || path.watch?.isCurrent === true) return;
    path.watch?.end();
    path.watch = new PathWatch(block, path, ask, link.watch.bind(link));
  }

  private constructor(
    block: ControlBlock,
    path: Path,
    ask: (path: Path) => void,
    watch: NonNullable<ControlBlock['link']['watch']>,
  ) {
    this.#block = block;
    this.#path = path;
    this.#ask = ask;
    this.#localAddress = path.localAddress;
    this.#udpPort = path.udpPort;
    this.#process = watch(
      path.localAddress,
      path,
      (roundTripMs) => this.#refused(roundTripMs),
      () => block.events.isIdle(),
      () => this.#confirmed(),
    );
  }

  get isCurrent(): boolean {
    return this.#localAddress === this.#path.localAddress && this.#udpPort === this.#path.udpPort;
  }

  /** Data is on its way to the peer, and perhaps somebody waits for an answer. */
  onDataSent(): void {
    this.#process.ask();
  }

  onDataReceived(): void {
    this.#process.heard?.();
  }

  end(): void {
    this.#process.end();
    this.#timer?.cancel();
    this.#path.isRefused = false;
  }

  #refused(probedMs: number | undefined): void {
    const path = this.#path;
    const { state, role } = this.#block;
    // A NAT in front of the opener refuses every probe, since probes come from another UDP port than the one that the opener has addressed.
    if (role === 'acceptor' && probedMs === undefined) return;
    if (path.isRefused || path.state !== 'active') return;
    if (state === 'shutdown-sent' || state === 'shutdown-ack-sent') return; // RFC 9260 section 8.3: no HEARTBEATs any more
    path.isRefused = true;
    this.#timer?.cancel(); // the timer of a refusal that was answered would cut this one's wait short
    this.#refusedAtMs = this.#block.host.nowMs();
    const waitMs =
      probedMs === undefined
        ? initialTimeoutsWaited * this.#block.parameters.rtoInitialMs
        : Math.max(leastWaitMs, roundTripsWaited * probedMs); // not that of DATA, whose acknowledgements may be delayed
    this.#question(questions, waitMs);
  }

  /** Only the first HEARTBEAT still gets its round trip. */
  #confirmed(): void {
    if (!this.#path.isRefused) return; // the peer has answered since the first sign
    const { host } = this.#block;
    const roundTripMs = this.#path.timeout.leastRoundTripTimeMs ?? 0;
    const answerDueAtMs = this.#refusedAtMs + roundTripsWaited * roundTripMs;
    // A timer with a delay expires only after the packets that have arrived are read, such as the peer's last answers.
    const waitMs = Math.max(1, answerDueAtMs - host.nowMs());
    this.#timer?.cancel();
    this.#timer = host.setTimer(waitMs, () => this.#question(0, waitMs));
  }

  #question(left: number, waitMs: number): void {
    const path = this.#path;
    if (!path.isRefused) return; // it has answered
    if (left === 0) {
      this.#isGone();
      return;
    }
    this.#ask(path);
    this.#timer = this.#block.host.setTimer(waitMs, () => this.#question(left - 1, waitMs));
  }

  #isGone(): void {
    const { paths, parameters, events } = this.#block;
    paths.gaveOut(this.#path, parameters);
    if ([...paths.all].some(({ state }) => state === 'active')) return;
    this.#block.isPeerProcessGone = true;
    events.peerIsLost();
  }
}
