import type { Policy } from '@rserpool/wire';
import { RandomStream } from '@rserpool/virtual-network';
import type { Fidelity } from '@rserpool/virtual-network';
import { Draw } from '../mixed-world/draw.ts';

/** In a cut, this name stands for the hosts of all clients. */
export const clients = 'clients';

export interface Cut {
  readonly from: string;
  readonly to: string;
  readonly oneWay: boolean;
}

export interface ServerPlan {
  readonly name: string;
  readonly home: string;
  readonly policy: Policy;
}

/** A pool, and the links that fail in it. Clients begin at the first registrar. */
export interface PartitionPlan {
  readonly fidelity: Fidelity;
  readonly api: 'sessions' | 'calls';
  readonly registrars: readonly string[];
  readonly servers: readonly ServerPlan[];
  /** Each set of cuts is held for longer than every timer, and then replaced by the next. */
  readonly partitions: readonly (readonly Cut[])[];
  /** At the end the registrars restart, and a server with another policy reaches them first. It leaves again soon. */
  readonly hasPolicyConflict: boolean;
}

const smallRegistrars = ['r1', 'r2'];
const smallServers = ['e1', 'e2'];
const smallLinks = linksAmong(smallRegistrars, smallServers);

/** Every set of cut links, with either API, and with each server at either registrar. */
export const enumeratedPartitions = 2 ** (smallLinks.length + 1 + smallServers.length);

/** Seeds from 1 to {@link enumeratedPartitions} enumerate the small pool. Higher seeds draw larger pools, with one-way cuts. */
export function partitionPlan(seed: number): PartitionPlan {
  if (seed >= 1 && seed <= enumeratedPartitions) return enumeratedPlan(seed - 1);
  return drawnPlan(new Draw(new RandomStream(seed, 'partition world')));
}

export function cutsText(cuts: readonly Cut[]): string {
  return cuts.map(({ from, to, oneWay }) => `${from}${oneWay ? '>' : '-'}${to}`).join(' ') || 'none';
}

/** The pool has a fixed first choice, so that a silent server is in the way of every new session. */
function enumeratedPlan(index: number): PartitionPlan {
  const isSet = (bit: number): boolean => ((index >> bit) & 1) === 1;
  const cuts = smallLinks.filter((_link, bit) => isSet(bit));
  return {
    fidelity: 'typed',
    api: isSet(smallLinks.length) ? 'calls' : 'sessions',
    registrars: smallRegistrars,
    servers: smallServers.map((name, at) => ({
      name,
      home: isSet(smallLinks.length + 1 + at) ? 'r2' : 'r1',
      policy: { name: 'priority', priority: smallServers.length - at },
    })),
    partitions: [cuts],
    hasPolicyConflict: cuts.length <= 1,
  };
}

function drawnPlan(draw: Draw): PartitionPlan {
  const names = (prefix: string, count: number): string[] =>
    Array.from({ length: count }, (_, index) => `${prefix}${index + 1}`);
  const registrars = names('r', draw.integer(2, 5));
  const servers = names('e', draw.integer(1, 5));
  const policyOf = draw.oneOf<(at: number) => Policy>(
    (at) => ({ name: 'priority', priority: at }),
    () => ({ name: 'round-robin' }),
    () => ({ name: 'least-used', load: 0 }),
  );
  const drawCuts = (): Cut[] => {
    const share = draw.between(0.2, 0.7);
    return linksAmong(registrars, servers)
      .filter(() => draw.chance(share))
      .map((cut) => draw.oneOf(cut, { ...cut, oneWay: true }, { from: cut.to, to: cut.from, oneWay: true }));
  };
  return {
    fidelity: draw.chance(0.9) ? 'typed' : 'rfc',
    api: draw.oneOf('sessions', 'calls'),
    registrars,
    servers: servers.map((name, at) => ({ name, home: draw.pick(registrars) ?? 'r1', policy: policyOf(at) })),
    partitions: Array.from({ length: draw.integer(1, 3) }, drawCuts),
    hasPolicyConflict: draw.chance(0.3),
  };
}

/** All links that carry messages: servers do not talk to each other. */
function linksAmong(registrars: readonly string[], servers: readonly string[]): Cut[] {
  const links = (from: string, others: readonly string[]): Cut[] =>
    others.map((to) => ({ from, to, oneWay: false }));
  return [
    ...registrars.flatMap((name, at) => links(name, [...registrars.slice(at + 1), ...servers])),
    ...links(clients, [...registrars, ...servers]),
  ];
}
