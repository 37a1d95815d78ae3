// A client that pauses for so long that it closes its connections, and what it is promised. The pool and the pauses are drawn from a seed.
import type { CallSession } from '@rserpool/rpc-engine';
import { Draw } from '../mixed-world/draw.ts';
import { PausingPool } from './pausing-pool.ts';
import type { TimedCall } from './pausing-pool.ts';

/** As the manual states it. */
const quietAfterMs = 45_000;
const aMinuteMs = 60_000;
/** While a new client waits for a dead host, it greets a second server, to learn whether it may choose. That saves it this time afterwards. */
const handshakeMs = 8;
const pausesOfWorld = 4;

/** @throws WorldViolation when a promise is broken */
export function runPauses(seed: number): void {
  const world = new PauseWorld(seed);
  for (let pause = 0; pause < pausesOfWorld; pause++) world.pauseOnce();
}

interface KnownSession {
  readonly session: CallSession;
  count: number;
  server: string;
}

class PauseWorld {
  readonly #pool: PausingPool;
  readonly #draw: Draw;
  readonly #sessions: KnownSession[];
  /** The number of the pool's state key. */
  #key = 1;

  constructor(seed: number) {
    this.#pool = new PausingPool(seed, { servers: 2 + (seed % 5), invitesComparison: seed % 3 !== 2 });
    this.#draw = new Draw(this.#pool.world.clock.randomStream('pauses'));
    this.#sessions = [...this.#pool.visitAll()].map(([server, session]) => ({ session, count: 1, server }));
  }

  /** Each kind of pause begins and ends with a call of every session, in a pool whose servers all work. */
  pauseOnce(): void {
    this.#draw.oneOf(
      () => this.#calmPause(),
      () => this.#trickle(),
      () => this.#longCall(),
      () => this.#breakage(),
      () => this.#keyRotation(),
    )();
    this.#callAll();
  }

  /** Some pauses end just when the client closes, so that calls that must run once meet that close. */
  #calmPause(): void {
    const pool = this.#pool;
    const draw = this.#draw;
    const before = this.#troubles();
    const durationMs = draw.oneOf(
      quietAfterMs + draw.integer(-20, 20),
      draw.between(aMinuteMs, 3 * aMinuteMs),
    );
    pool.pause(durationMs);
    if (durationMs >= aMinuteMs) this.#expectQuiet();
    this.#callAll('pay');
    if (this.#troubles() !== before)
      this.#violation('pauses-are-no-failures', `${before} became ${this.#troubles()}`);
  }

  #trickle(): void {
    const pool = this.#pool;
    const opened = pool.connectionsOpened;
    for (let calls = 0; calls < 6; calls++) {
      pool.pause(this.#draw.between(0, quietAfterMs - 1_000));
      const known = this.#anySession();
      this.#check(known, pool.call(known.session));
    }
    if (pool.connectionsOpened > opened)
      this.#violation(
        'busy-clients-keep-connections',
        `${pool.connectionsOpened - opened} were opened again`,
      );
  }

  #longCall(): void {
    const pool = this.#pool;
    const known = this.#anySession();
    const call = pool.begin(known.session, 'pay', aMinuteMs + this.#draw.between(1_000, 30_000));
    pool.pause(aMinuteMs);
    this.#expectQuiet();
    pool.finish([call]);
    this.#check(known, call);
  }

  /** A host dies or a NAT forgets, at any time after the client has fallen quiet, or just before its next call. */
  #breakage(): void {
    const pool = this.#pool;
    const draw = this.#draw;
    const known = this.#anySession();
    pool.pause(aMinuteMs);
    const victim = draw.oneOf(known.server, pool.connected[0], undefined);
    if (victim === undefined) pool.forgetConnections();
    else pool.world.kill(victim, 'machine');
    pool.pause(draw.oneOf(0, draw.between(0, 15_000), draw.between(15_000, 2 * aMinuteMs)));
    const [call, ofNewClients] = [pool.begin(known.session, 'pay'), pool.beginAtNewClients()];
    pool.finish([call, ...ofNewClients]);
    this.#check(known, call);
    const limitMs = Math.max(...ofNewClients.map(({ tookMs }) => tookMs));
    if (call.tookMs > limitMs + (victim === undefined ? 0 : handshakeMs))
      this.#violation('first-calls-are-prompt', `${call.tookMs} ms, and ${limitMs} ms at new clients`);
    if (victim !== undefined) pool.start(victim, [this.#key]);
    pool.pause(aMinuteMs); // the registrar and the client forget the failure
  }

  /** The client falls quiet before or during the rotation. In its second step, some sessions are called, and so get either key. */
  #keyRotation(): void {
    const pool = this.#pool;
    const [old, next] = [this.#key, ++this.#key];
    const steps = [[old, next], [next, old], [next]] as const;
    for (const [step, keys] of steps.entries()) {
      const order = pool.servers.map((name) => ({ name, rank: this.#draw.between(0, 1) }));
      for (const { name } of order.sort((one, other) => one.rank - other.rank)) {
        if (step === 1 && this.#draw.chance(0.3)) this.#callAll();
        pool.pause(this.#draw.oneOf(0, 0, aMinuteMs));
        pool.deploy(keys, [name]);
      }
    }
    pool.pause(3_000);
  }

  #anySession(): KnownSession {
    return (
      this.#sessions[this.#draw.integer(0, this.#sessions.length - 1)] ??
      this.#violation('world', 'no session')
    );
  }

  #callAll(method: 'add' | 'pay' = 'add'): void {
    const calls = this.#sessions.map((known) => ({ known, call: this.#pool.begin(known.session, method) }));
    this.#pool.finish(calls.map(({ call }) => call));
    for (const { known, call } of calls) this.#check(known, call);
  }

  #check(known: KnownSession, { result, failure }: TimedCall): void {
    if (result?.count !== ++known.count)
      this.#violation(
        'sessions-outlast-pauses',
        `call ${known.count} has ended with ${failure ?? result?.count}`,
      );
    known.server = result.server;
  }

  #expectQuiet(): void {
    const { connected } = this.#pool;
    if (connected.length > 1)
      this.#violation('idle-clients-fall-quiet', `connected to ${connected.join(', ')}`);
  }

  /** All that a calm pause must not change. */
  #troubles(): string {
    const { complaints, failovers } = this.#pool;
    const homes = this.#sessions.map(({ server }) => server);
    return JSON.stringify({ complaints: complaints.length, failovers: failovers.length, homes });
  }

  #violation(invariant: string, what: string): never {
    return this.#pool.world.violation(invariant, what);
  }
}
