// The faults of the partition test. Each process has its own host. Clients prefer s1 to s2, and s2 to s3.

export const registrars = ['r1', 'r2'] as const;
export type RegistrarName = (typeof registrars)[number];
export type ServerName = 's1' | 's2' | 's3';
export type Host = RegistrarName | ServerName | 'client';

/** Packets from the first host to the second are dropped silently. */
export type Cut = readonly [from: Host, to: Host];

/** Faults that begin together, and last until the repair. */
export interface Scenario {
  /** The servers, each with the registrar at which it begins. The client begins at r1. */
  readonly homes: Readonly<Partial<Record<ServerName, RegistrarName>>>;
  readonly cuts?: readonly Cut[];
  readonly killed?: readonly Host[];
  readonly frozen?: readonly Host[];
  /** These are killed in turn, one every few seconds, and start again at once. */
  readonly crashing?: readonly ServerName[];
  /** Of all packets between hosts. */
  readonly lossPercent?: number;
  /** No registrar can list a server that the client reaches, so only clients that are connected to one have to be served. */
  readonly servesOnlyConnected?: true;
}

const oneWay = (sources: readonly Host[], to: Host): Cut[] => sources.map((from) => [from, to]);

function between(one: Host, ...others: readonly Host[]): Cut[] {
  return others.flatMap((other): Cut[] => [
    [one, other],
    [other, one],
  ]);
}

const homes = { s1: 'r1', s2: 'r2' } as const;

export const scenarios: Readonly<Record<string, Scenario>> = {
  'isolated-registrar': { homes, cuts: between('r1', 'r2', 's1', 's2') },
  'registrar-lists-unreachable-server': {
    homes,
    cuts: [...between('r1', 'r2', 's2'), ...between('client', 's1')],
  },
  'server-without-registrars': {
    homes,
    cuts: [...between('s1', 'r1', 'r2'), ...between('client', 's2')],
    servesOnlyConnected: true,
  },
  'silent-first-choice': { homes, cuts: between('client', 's1') },
  'two-silent-choices': { homes: { ...homes, s3: 'r2' }, cuts: between('client', 's1', 's2') },
  'one-way-to-registrar': { homes, cuts: oneWay(['r2', 's1', 's2'], 'r1') },
  'one-way-to-client': { homes, cuts: oneWay(['r1', 's1'], 'client') },
  'one-way-from-client': {
    homes,
    cuts: [
      ['client', 's1'],
      ['r1', 'r2'],
      ['r1', 's2'],
    ],
  },
  kills: { homes, killed: ['s1', 'r1'] },
  freezes: { homes, frozen: ['s1', 'r1'] },
  'crashes-with-loss': { homes, crashing: ['s1', 's2'], lossPercent: 2 },
  'partition-with-loss': { homes, cuts: between('r1', 'r2', 's1', 's2'), killed: ['s1'], lossPercent: 2 },
};

export function serversOf(scenario: Scenario): readonly ServerName[] {
  return Object.keys(scenario.homes) as ServerName[];
}
