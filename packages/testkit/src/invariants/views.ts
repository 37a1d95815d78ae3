import type { Handlespace } from '@rserpool/pool-engine';
import type { ElementProcess, PoolWorld, RegistrarProcess } from '@rserpool/virtual-network';

/** How a person reads an element: pool and identifier. */
export function elementKey(pool: string, elementId: number): string {
  return `${pool}/${elementId}`;
}

const views = new WeakMap<
  RegistrarProcess,
  { readonly changes: number; readonly view: Map<string, number> }
>();

/** What a registrar knows: the owner of each element, by {@link elementKey}. The same map until that changes. */
export function viewOf(registrar: RegistrarProcess): ReadonlyMap<string, number> {
  const changes = changesOf(registrar.engine.handlespace);
  let known = views.get(registrar);
  if (known?.changes !== changes) views.set(registrar, (known = { changes, view: freshView(registrar) }));
  return known.view;
}

function freshView({ engine }: RegistrarProcess): Map<string, number> {
  const view = new Map<string, number>();
  for (const pool of engine.handlespace.pools()) {
    for (const element of pool.elements()) {
      view.set(elementKey(pool.handle, element.elementId), element.homeRegistrarId);
    }
  }
  return view;
}

/** The elements that live and want to be in their pools. */
export function servingElements(world: PoolWorld): ElementProcess[] {
  return world.elements().filter(({ engine }) => engine.acceptsSessions);
}

/** The registrars that live and were not stopped. */
export function workingRegistrars(world: PoolWorld): RegistrarProcess[] {
  return world.registrars().filter(({ engine }) => engine.phase !== 'stopped');
}

/** A registrar is also checked after this many events that did not change its list. */
const eventsBetweenLooks = 50;

interface Watch {
  changes: number;
}

const watches = new WeakMap<Handlespace, Watch>();

/** How often a handlespace was told to register, remove or give away an element, since this was first called for it. */
export function changesOf(handlespace: Handlespace): number {
  let watch = watches.get(handlespace);
  if (watch === undefined) watches.set(handlespace, (watch = watching(handlespace)));
  return watch.changes;
}

/** Decides when to check everything that a registrar lists. Doing that after every event would be most of a world's work. */
export class ListingLooks {
  readonly #seen = new WeakMap<RegistrarProcess, { changes: number; events: number }>();

  /** To be asked after every event of a registrar. */
  isDue(registrar: RegistrarProcess): boolean {
    const changes = changesOf(registrar.engine.handlespace);
    let seen = this.#seen.get(registrar);
    if (seen === undefined) this.#seen.set(registrar, (seen = { changes: -1, events: 0 }));
    if (seen.changes === changes && ++seen.events < eventsBetweenLooks) return false;
    seen.changes = changes;
    seen.events = 0;
    return true;
  }
}

/** Its own methods go through the same object, so expiry and sweeping are seen as well. */
function watching(handlespace: Handlespace): Watch {
  const watch = { changes: 0 };
  const register = handlespace.register.bind(handlespace);
  const remove = handlespace.remove.bind(handlespace);
  const setOwner = handlespace.setOwner.bind(handlespace);
  handlespace.register = (...how) => {
    watch.changes++;
    return register(...how);
  };
  handlespace.remove = (element) => {
    watch.changes++;
    remove(element);
  };
  handlespace.setOwner = (element, registrarId) => {
    watch.changes++;
    setOwner(element, registrarId);
  };
  return watch;
}
