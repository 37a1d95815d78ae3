/**
 * The servers at `maxStreams` that have sent a session away during one failover. Each may do so once. If no server has room for all of the
 * session's streams, it returns to one that had the most room, and only the streams that do not fit there fail.
 */
export class FullServers {
  /** By the server's identifier: the number of the session's streams that it had taken. */
  readonly #room = new Map<number, number>();

  get all(): number[] {
    return [...this.#room.keys()];
  }

  /** Those that had less room than another one. */
  get worse(): number[] {
    const mostRoom = Math.max(...this.#room.values());
    return [...this.#room].flatMap(([elementId, room]) => (room < mostRoom ? elementId : []));
  }

  add(elementId: number, streamsTaken: number): void {
    this.#room.set(elementId, streamsTaken);
  }

  has(elementId: number): boolean {
    return this.#room.has(elementId);
  }
}
