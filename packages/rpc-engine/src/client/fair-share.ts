/** A server may get this multiple of an even share. */
const slack = 1.03;
/** How many calls a server can be behind or ahead of its share before the difference is forgotten. */
const memory = { behind: 3, ahead: 100 };

/** Counts the calls that servers get against an even share, so that being quick cannot earn one of them much more. */
export class FairShare<Server extends object> {
  /** The calls that each server could have had by now. */
  #allowedCalls = memory.behind;
  readonly #usedCalls = new WeakMap<Server, number>();

  /** One more call is shared among this many servers. */
  addCall(servers: number): void {
    this.#allowedCalls += slack / Math.max(1, servers);
  }

  hasRoom(server: Server): boolean {
    return this.callsOf(server) < this.#allowedCalls;
  }

  callsOf(server: Server): number {
    return Math.max(this.#usedCalls.get(server) ?? 0, this.#allowedCalls - memory.behind);
  }

  charge(server: Server): void {
    this.#usedCalls.set(server, Math.min(this.callsOf(server) + 1, this.#allowedCalls + memory.ahead));
  }
}
