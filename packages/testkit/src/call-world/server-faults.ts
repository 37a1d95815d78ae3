// The hosts and faults that the call worlds and the commit worlds share.
import type { PoolWorld } from '@rserpool/virtual-network';
import type { Draw } from '../mixed-world/draw.ts';

export const registrars = ['r1', 'r2'];
export const elements = ['e1', 'e2', 'e3', 'e4'] as const;
export const users = ['u1', 'u2', 'u3'] as const;

export function startRegistrars(world: PoolWorld): void {
  registrars.forEach((name, index) =>
    world.startRegistrar(name, {
      registrarId: index + 1,
      peers: registrars.filter((other) => other !== name),
    }),
  );
  world.clock.runFor(1_000);
}

/** Kills, freezes and drains servers, and cuts or degrades their links to users. Each fault ends by itself. */
export class ServerFaults {
  readonly #world: PoolWorld;
  readonly #draw: Draw;
  readonly #startElement: (name: string) => void;

  /** @param startElement starts a server, unless it is running */
  constructor(world: PoolWorld, draw: Draw, startElement: (name: string) => void) {
    this.#world = world;
    this.#draw = draw;
    this.#startElement = startElement;
  }

  strikeWhile(isDisturbed: () => boolean): void {
    if (!isDisturbed()) return;
    const world = this.#world;
    const name = this.#draw.oneOf(...elements);
    const user = this.#draw.oneOf(...users);
    const draw = this.#draw.between(0, 1);
    const element = world.process(name);
    if (draw < 0.3) this.kill(name, this.#draw.chance(0.7) ? 'process' : 'machine');
    else if (draw < 0.55) {
      world.suspend(name);
      this.#later(2_500, () => element?.alive === true && world.resume(name));
    } else if (draw < 0.75) {
      const oneWay = this.#draw.chance(0.5);
      world.cut(name, user, { oneWay });
      this.#later(2_500, () => world.heal(name, user, { oneWay }));
    } else if (draw < 0.85) {
      if (element?.kind === 'element' && !element.node.suspended) element.drain();
      world.clock.setTimer(1_000, () => this.kill(name));
    } else {
      world.setLink(name, user, { loss: 0.1, bytesPerSecond: 20_000 });
      this.#later(2_500, () => world.setLink(name, user, { loss: 0, bytesPerSecond: Infinity }));
    }
    this.#later(800, () => this.strikeWhile(isDisturbed));
  }

  heal(name: string): void {
    for (const user of users) {
      this.#world.heal(name, user);
      this.#world.setLink(name, user, { loss: 0, bytesPerSecond: Infinity });
    }
    this.#world.resume(name);
    this.#startElement(name);
  }

  kill(name: string, how: 'process' | 'machine' = 'process'): void {
    this.#world.kill(name, how);
    this.#later(2_000, () => this.#startElement(name));
  }

  #later(meanMs: number, act: () => void): void {
    this.#world.clock.setTimer(this.#draw.exponential(meanMs), act);
  }
}
