import { addressesOf } from '@rserpool/pool-engine';
import { poolHandle } from '@rserpool/wire';
import { Invariant } from './invariant.ts';
import { elementKey, servingElements, viewOf, workingRegistrars } from './views.ts';

/** After healing all registrars serve, and all have the same elements with the same owners. */
export class ViewsAgree extends Invariant {
  readonly name = 'views-agree';

  override unsettled(): string | undefined {
    const [first, ...others] = workingRegistrars(this.world);
    if (first === undefined) return undefined;
    for (const { engine, name } of [first, ...others]) {
      if (engine.phase !== 'serving') return `${name} is ${engine.phase}`;
    }
    const expected = viewOf(first);
    for (const other of others) {
      const view = viewOf(other);
      for (const key of new Set([...expected.keys(), ...view.keys()])) {
        if (expected.get(key) !== view.get(key)) {
          const owners = `${expected.get(key) ?? 'none'} and ${view.get(key) ?? 'none'}`;
          return `${first.name} and ${other.name} see ${key} with the owners ${owners}`;
        }
      }
    }
    return undefined;
  }
}

/** After healing every registrar has exactly the others as active peers. */
export class MeshComplete extends Invariant {
  readonly name = 'mesh-complete';

  override unsettled(): string | undefined {
    const registrars = workingRegistrars(this.world);
    for (const { engine, name } of registrars) {
      const peers = new Map(engine.peers().map(({ registrarId, state }) => [registrarId, state]));
      for (const other of registrars) {
        if (other.engine === engine) continue;
        const state = peers.get(other.engine.id);
        if (state !== 'active') return `${name} has ${other.name} as ${state ?? 'no peer'}`;
        peers.delete(other.engine.id);
      }
      for (const [id, state] of peers) return `${name} has the peer ${id} (${state}), which is not there`;
    }
    return undefined;
  }
}

/**
 * After healing each element that lives and serves is in every registrar's view, once, with a living registrar as its owner and an
 * address that is the element's.
 */
export class LiveElementsPresentOnce extends Invariant {
  readonly name = 'live-elements-present-once';

  override unsettled(): string | undefined {
    const registrars = workingRegistrars(this.world);
    const ids = new Set(registrars.map(({ engine }) => engine.id));
    const elements = servingElements(this.world);
    const keys = new Set(elements.map((element) => elementKey(element.options.pool, element.elementId)));
    if (keys.size !== elements.length) return 'two elements of a pool have one identifier';
    for (const registrar of registrars) {
      const view = viewOf(registrar);
      for (const element of elements) {
        const key = elementKey(element.options.pool, element.elementId);
        const ownerId = view.get(key);
        if (ownerId === undefined) return `${registrar.name} does not list ${element.name} (${key})`;
        if (!ids.has(ownerId)) return `${registrar.name} has ${key} with the owner ${ownerId}, which is gone`;
        const listed = registrar.engine.handlespace.find(poolHandle(element.options.pool), element.elementId);
        const addresses = listed === undefined ? [] : addressesOf(listed.userTransport);
        if (!addresses.some((address) => element.node.addresses.includes(address)))
          return `${registrar.name} has ${key} at ${addresses.join(', ')}, but it is at ${element.node.addresses.join(', ')}`;
      }
    }
    return undefined;
  }
}

/** After healing no registrar lists an element that is dead, drained, or never was. */
export class GoneElementsGone extends Invariant {
  readonly name = 'gone-elements-gone';

  override unsettled(): string | undefined {
    const keys = new Set(
      servingElements(this.world).map((element) => elementKey(element.options.pool, element.elementId)),
    );
    for (const registrar of workingRegistrars(this.world)) {
      for (const [key, ownerId] of viewOf(registrar)) {
        if (!keys.has(key)) return `${registrar.name} lists ${key} of ${ownerId}, which is gone`;
      }
    }
    return undefined;
  }
}

/** After healing, each element is registered, and its home registrar is the one that all others list as its owner. */
export class HomeKnown extends Invariant {
  readonly name = 'home-known';

  override unsettled(): string | undefined {
    const views = workingRegistrars(this.world).map((registrar) => viewOf(registrar));
    for (const element of servingElements(this.world)) {
      const { elementId, homeRegistrarId, phase } = element.engine.state;
      if (phase !== 'registered') return `${element.name} is ${phase}`;
      if (homeRegistrarId === undefined) continue; // no keep-alive has told yet
      const key = elementKey(element.options.pool, elementId);
      const other = views.find((view) => view.get(key) !== homeRegistrarId);
      if (other !== undefined) {
        return `${element.name} (${key}) has the home ${homeRegistrarId}, registrars say ${other.get(key) ?? 'none'}`;
      }
    }
    return undefined;
  }
}

/** After a graceful stop of all users and elements, no registrar lists an element. */
export class TablesEmptyAfterStop extends Invariant {
  readonly name = 'tables-empty-after-stop';

  override stopped(): void {
    for (const process of this.world.processes()) {
      if (process.kind === 'registrar' && process.engine.handlespace.elementCount > 0) {
        this.violated(`${process.name} lists ${[...viewOf(process).keys()].join(', ')}`);
      }
      if (process.kind === 'element' && process.service.sessionCount > 0) {
        this.violated(`${process.name} serves ${process.service.sessionCount} sessions`);
      }
    }
  }
}
