import type { Log } from '@rserpool/pool';
import { ProblemLog } from '../problem-log.ts';
import { addressText } from '../sessions/address.ts';
import type { SipServer } from '../sessions/call.ts';
import { isShortage, openLine } from './probe-lines.ts';
import type { Line, Question } from './probe-lines.ts';
import { ServerHealth } from './server-health.ts';
import type { Health, HealthOptions } from './server-health.ts';

/** Every so many times, a server is also asked from the dispatcher's address. */
const returnPathEvery = 5;
const returnPathTries = 3;
/** A further probe leaves after the request that it follows, and serves all requests of this time. */
const furtherProbeDelayMs = 25;
/** A server has until the third probe from now to show that it is alive. */
const signOfLifeProbes = 3;

export interface ServerProbeOptions extends HealthOptions {
  /** Undefined for a protocol in which we cannot ask: then a connection that opens is an answer. */
  readonly question: Question | undefined;
  readonly log: Log;
  /**
   * A server has answered, or its machine has said that it is gone.
   * @param reachesAddress whether it answers the dispatcher's address too; undefined if it is not asked from there
   */
  readonly onAnswer: (reachesAddress?: boolean) => void;
  /** Whether the other dispatcher may be getting the packets for that address. */
  readonly isDisplaced?: () => boolean;
}

/**
 * Asks a server all the time whether it works. Registrars would notice a dead one only after seconds.
 */
export class ServerProbe {
  readonly server: SipServer;
  readonly state: ServerHealth;
  readonly #options: ServerProbeOptions;
  readonly #line: Line;
  #returnLine: Line | undefined;
  #unreturned = 0;
  #asked = 0;
  #logged: Health = 'up';
  #furtherProbe: NodeJS.Timeout | undefined;
  /** Those who wait for the next answer, each with the probes that it still waits for. */
  readonly #waiting = new Map<(isAlive: boolean) => void, number>();

  constructor(server: SipServer, options: ServerProbeOptions) {
    this.server = server;
    this.state = new ServerHealth(options);
    this.#options = options;
    const problems = new ProblemLog(options.log, `probe the server ${addressText(server)}`);
    this.#line = openLine(server, options.question, {
      onFailure: (error) => {
        problems.onFailure(error.code ?? error);
        if (isShortage(error)) this.state.onNotAsked();
      },
      onAnswer: (data) => {
        problems.onSuccess();
        this.state.onAnswer(/^\S+ 503/.test(data?.toString('latin1', 0, 16) ?? ''));
        this.#tellWaiting(true);
        options.onAnswer(this.#returnLine && this.#unreturned <= 1); // one answer may be under way
      },
      onClosed: () => {
        this.state.onClosed();
        this.#tellWaiting(false);
        options.onAnswer();
      },
    });
  }

  get health(): Health {
    const { health } = this.state;
    return health === 'up' && this.#unreturned > returnPathTries ? 'unreachable' : health;
  }

  /** @param serviceHost from which calls come to the server, if this dispatcher sends them now */
  ask(serviceHost: string | undefined): void {
    const { question, log } = this.#options;
    this.state.onAsked();
    this.#line.ask();
    for (const [tell, probes] of this.#waiting) {
      if (probes > 1) this.#waiting.set(tell, probes - 1);
      else if (this.#waiting.delete(tell)) tell(false);
    }
    if (serviceHost === undefined || !this.state.isReached) this.#closeReturnLine();
    else if (this.#asked++ % returnPathEvery === 0) {
      const onAnswer = (): void => void (this.#unreturned = 0);
      this.#returnLine ??= openLine(this.server, question, {
        onAnswer,
        onClosed: onAnswer,
        onFailure: (error) => {
          if (isShortage(error)) onAnswer(); // it proves nothing against the route
        },
        localAddress: serviceHost,
      });
      this.#unreturned++;
      this.#returnLine.ask();
    }
    const { health } = this;
    const isDisplaced = health === 'unreachable' && this.#options.isDisplaced?.() === true;
    const text = isDisplaced ? displacedText : texts[health];
    if (health !== this.#logged)
      log(health === 'up' ? 'info' : 'warn', text, { server: addressText(this.server) });
    this.#logged = health;
  }

  /** Asks once more, between the regular probes. Those alone measure how long the server has been silent. */
  askSoon(): void {
    if (this.server.transport !== undefined) return; // a crash breaks the request's own connection
    this.#furtherProbe ??= setTimeout(() => {
      this.#furtherProbe = undefined;
      this.state.outages.onAsked();
      this.#line.ask();
    }, furtherProbeDelayMs);
  }

  /** Whether the server answers from now on. One that has never answered gets the benefit of the doubt. */
  async showsLife(): Promise<boolean> {
    if (!this.state.isReached) return this.health === 'up';
    return new Promise((resolve) => this.#waiting.set(resolve, signOfLifeProbes));
  }

  close(): void {
    clearTimeout(this.#furtherProbe);
    this.#tellWaiting(false);
    this.#line.close();
    this.#closeReturnLine();
  }

  #tellWaiting(isAlive: boolean): void {
    for (const tell of this.#waiting.keys()) tell(isAlive);
    this.#waiting.clear();
  }

  #closeReturnLine(): void {
    this.#returnLine?.close();
    this.#returnLine = undefined;
    this.#unreturned = 0;
  }
}

const displacedText =
  "a server does not answer the dispatcher's address: the other dispatcher holds it too, or the server has no route there";

const texts: Readonly<Record<Health, string>> = {
  up: 'a server takes calls again',
  refusing: 'a server answers 503, and gets no new calls',
  silent: 'a server does not answer, and gets no new calls',
  unreachable:
    "a server does not answer the dispatcher's address: give it a route there, or use --inner-address",
  dead: 'a server is dead',
};
