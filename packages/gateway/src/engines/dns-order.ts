// The order of the records in DNS answers. Most clients use only the first address, and HAProxy only the SRV records that fit.
import { hashOf } from '@rserpool/pool-engine';
import type { Server } from './server.ts';

/** A larger number would spread repeating resolvers a little sooner, and disturb the order of all others more. */
const maxSkippedTurns = 7;
/** The records of a pool up to this size fit into a large UDP answer, and keep their order. */
const maxUnrotatedServers = 128;
/** Beyond this number, the position that was used least recently is forgotten. */
const maxPositions = 16_384;

/**
 * Says how many turns each query takes. A resolver can ask several times for one lookup, and we cannot tell which answer it uses.
 * With one turn for each query, a resolver that asks 4 times would only ever get 10 of 40 servers first. So each round of queries
 * begins a few turns later than the last one has ended. The number is pseudo-random, since any regular pattern matches some number
 * of repeats. Within a round the order is unchanged, and each server is skipped equally often, so all keep their shares.
 */
export class Pace {
  #round = 0;
  #queriesInRound = 0;

  /** Counts a query. @param roundLength the number of servers @returns at least 1 */
  nextTurns(roundLength: number): number {
    if (this.#queriesInRound++ < roundLength) return 1;
    this.#queriesInRound = 1;
    return 1 + (hashOf(`round ${++this.#round}`) % (maxSkippedTurns + 1));
  }
}

/** Smooth weighted round robin: each turn credits all servers with their shares, and the one with the most credit pays for it. */
export class WeightedTurns {
  /** By address. */
  #credits = new Map<string, number>();

  select(servers: readonly Server[], shareOf: (server: Server) => number): Server | undefined {
    const credits = new Map<string, number>();
    const totalShare = servers.reduce((sum, server) => sum + shareOf(server), 0);
    let best: { readonly server: Server; readonly credit: number } | undefined;
    for (const server of servers) {
      const credit = (this.#credits.get(server.address) ?? 0) + shareOf(server) / totalShare;
      credits.set(server.address, credit);
      if (best === undefined || credit > best.credit) best = { server, credit };
    }
    if (best !== undefined) credits.set(best.server.address, best.credit - 1);
    this.#credits = credits;
    return best?.server;
  }
}

/** Where the answers to one question begin. */
interface Position {
  /** Not an index, so that a change of the pool's size moves no other server into or out of a truncated answer. */
  firstElementId: number;
  readonly pace: Pace;
}

export interface RotatedServers {
  readonly servers: readonly Server[];
  /** Call this if the answer was truncated. */
  readonly advance: () => void;
}

/**
 * Rotates truncated answers through a large pool, so that the same servers are not always cut off. HAProxy drops a server as soon as an
 * answer lacks it, so a client socket has a position of its own, which the queries of others do not move. A new socket starts at the
 * question's common position, which all truncated answers move: many resolvers open a socket for each query.
 */
export class Rotation {
  /** By question, and by question and flow. The least recently used comes first. */
  readonly #positions = new Map<string, Position>();

  /** @param servers by ascending element identifier @param flow names the client's socket; without it, the common position counts */
  rotate(servers: readonly Server[], question: string, flow?: string): RotatedServers {
    if (servers.length <= maxUnrotatedServers) return { servers, advance: () => undefined };
    const common = this.#positionOf(question, 0);
    const own = flow === undefined ? common : this.#positionOf(`${question} ${flow}`, common.firstElementId);
    const first = indexOf(own, servers);
    return {
      servers: [...servers.slice(first), ...servers.slice(0, first)],
      advance() {
        for (const position of new Set([common, own])) {
          const next = indexOf(position, servers) + position.pace.nextTurns(servers.length);
          position.firstElementId = servers[next % servers.length]?.elementId ?? 0;
        }
      },
    };
  }

  #positionOf(key: string, firstElementId: number): Position {
    const position = this.#positions.get(key) ?? { firstElementId, pace: new Pace() };
    this.#positions.delete(key);
    this.#positions.set(key, position);
    const [oldest = key] = this.#positions.keys();
    if (this.#positions.size > maxPositions) this.#positions.delete(oldest);
    return position;
  }
}

/** If the position's server has left, the next one takes its place. */
function indexOf({ firstElementId }: Position, servers: readonly Server[]): number {
  const index = servers.findIndex(({ elementId }) => elementId >= firstElementId);
  return Math.max(0, index);
}
