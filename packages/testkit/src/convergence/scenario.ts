import type { PoolWorld } from '@rserpool/virtual-network';
import type { ConvergenceWorld } from './convergence-world.ts';

/** What happens to a settled world; when it returns the time runs in which all registrars must agree again. */
export interface Scenario {
  readonly name: string;
  readonly happen: (world: ConvergenceWorld) => void;
}

/** How long a supervisor takes to restart a dead process. */
const restartDelayMs = 1_000;
const partitionMs = 30_000;
/** Long enough for the pauses of elements to reach their limit. */
const outageMs = 45_000;

/** The faults after which registrars must agree again. Those of one registrar hit the first, whose identifier is as random as the others'. */
export const scenarios: readonly Scenario[] = [
  {
    name: 'Crash of a process',
    happen: ({ world, registrarNames: [victim = ''] }) => world.kill(victim, 'process'),
  },
  {
    name: 'Crash of a machine',
    happen: ({ world, registrarNames: [victim = ''] }) => world.kill(victim, 'machine'),
  },
  {
    name: 'Restart with the same identifier',
    happen: (convergence) => restart(convergence, convergence.registrarIds[0] ?? 0),
  },
  {
    name: 'Restart with a new identifier',
    happen: (convergence) => restart(convergence, convergence.newRegistrarId()),
  },
  {
    name: 'One registrar isolated from the others',
    happen: ({ world, registrarNames: [victim = '', ...others] }) => partition(world, [victim], others),
  },
  {
    name: 'Split in halves',
    happen: split,
  },
  {
    name: 'Return of all registrars after their processes died',
    happen: (convergence) => outage(convergence, 'process'),
  },
  {
    name: 'Return of all registrars after their machines died',
    happen: (convergence) => outage(convergence, 'machine'),
  },
];

function restart(convergence: ConvergenceWorld, registrarId: number): void {
  const { world } = convergence;
  const [victim = ''] = convergence.registrarNames;
  world.kill(victim, 'process');
  world.clock.runFor(restartDelayMs);
  convergence.startRegistrar(victim, registrarId);
}

function outage(convergence: ConvergenceWorld, how: 'process' | 'machine'): void {
  const { world, registrarNames } = convergence;
  for (const name of registrarNames) world.kill(name, how);
  world.clock.runFor(outageMs);
  for (const name of registrarNames) convergence.startRegistrar(name, convergence.newRegistrarId());
}

function split(convergence: ConvergenceWorld): void {
  const { world, registrarNames } = convergence;
  const middle = Math.ceil(registrarNames.length / 2);
  const near = registrarNames.slice(0, middle);
  const far = registrarNames.slice(middle);
  const nearElements = convergence.elementNamesOf(near);
  const farElements = convergence.elementNamesOf(far);
  partition(world, [...near, ...nearElements], [...far, ...farElements]);
}

/** No registrar of a side reaches anything of the other side, for a while. Elements do not talk to each other anyway. */
function partition(world: PoolWorld, near: readonly string[], far: readonly string[]): void {
  const isRegistrar = (name: string): boolean => world.process(name)?.kind === 'registrar';
  const links = near.flatMap((from) =>
    far.filter((to) => isRegistrar(from) || isRegistrar(to)).map((to) => [from, to] as const),
  );
  for (const [from, to] of links) world.cut(from, to);
  world.clock.runFor(partitionMs);
  for (const [from, to] of links) world.heal(from, to);
}
