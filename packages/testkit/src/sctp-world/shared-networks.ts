import { mobility, nodeHmac } from '@rserpool/sctp';
import { ownStackParametersOf, transportTiming } from '@rserpool/transport';
import { Draw } from '../mixed-world/draw.ts';
import type { SctpMachine } from './sctp-machine.ts';
import { SctpWorld } from './sctp-world.ts';

/** An offer waits for up to 6 s. Address changes and heartbeats follow. */
const findingMs = 12_000;

/**
 * Two endpoints with the library's timers and extensions share two or three networks, and know each other only in the first, as registrars
 * do. They open at about the same time, and then restart. Each association must get a path in every network.
 */
export class SharedNetworks {
  readonly world: SctpWorld;
  readonly #draw: Draw;
  readonly #delayMs = 20;

  constructor(seed: number) {
    const delay = { minMs: 1, maxMs: this.#delayMs };
    const faults = { loss: 0, duplication: 0.1, reordering: 0, reorderingDelay: delay, corruption: 0 };
    this.world = new SctpWorld(seed, { delay, bytesPerSecond: Infinity, queueBytes: Infinity, ...faults });
    this.#draw = new Draw(this.world.clock.randomStream('shared networks'));
  }

  /** @throws WorldViolation */
  run(): void {
    const { world } = this;
    const draw = this.#draw;
    const further = draw.oneOf([2], [2, 3]);
    const machineOf = (name: string, host: number): SctpMachine =>
      world.addMachine(name, [`10.1.0.${host}`, ...further.map((net) => `10.${net}.0.${host}`)], 5_000);
    const pair = [machineOf('v', 1), machineOf('w', 2)] as const;
    for (const machine of pair) this.#start(machine);
    this.#open(...pair);
    // At the earliest, the restarted process meets an association that has not found its further networks yet.
    world.clock.runFor(draw.oneOf(draw.between(0, 4 * this.#delayMs), draw.between(0, findingMs)));
    if (draw.chance(0.5)) this.#expectAllPaths();
    const [restarted, other] = draw.chance(0.5) ? pair : [pair[1], pair[0]];
    if (restarted.process !== undefined) world.kill(restarted.process);
    world.clock.runFor(2 * this.#delayMs); // no process starts sooner than its predecessor's packets arrive
    this.#start(restarted);
    this.#open(restarted, other);
    this.#expectAllPaths();
  }

  #start(machine: SctpMachine): void {
    this.world.start(machine, {
      endpoint: {
        parameters: ownStackParametersOf(transportTiming({})),
        extensions: [mobility(nodeHmac, 'fixed', { addsAddresses: true })],
      },
      maxPacketBytes: 1_252,
      largerPacketsBytes: [],
      isCloseToWrap: false,
      isWildcard: true,
      onAccepted: () => undefined,
    });
  }

  /** The second opens too if it has no association by then. Both try again every second. */
  #open(first: SctpMachine, second: SctpMachine): void {
    const { clock } = this.world;
    const keepOpen = ({ process }: SctpMachine, peer: SctpMachine): void => {
      if (process === undefined) return;
      if (process.endpoint.associations.size === 0) process.connect(peer, [peer.addresses[0] ?? ''], {});
      clock.setTimer(1_000, () => keepOpen(process.machine, peer), process);
    };
    keepOpen(first, second);
    clock.setTimer(this.#draw.between(0, 3 * this.#delayMs), () => keepOpen(second, first));
  }

  #expectAllPaths(): void {
    const { world } = this;
    world.clock.runFor(findingMs);
    for (const { name, liveEnds, machine } of world.processes) {
      const paths = liveEnds.flatMap(({ association }) => association.status().paths);
      const active = paths.filter(({ state }) => state === 'active').map(({ localAddress }) => localAddress);
      if (String(active.toSorted()) !== String(machine.addresses))
        world.violation('uses-all-networks', `${name} has active paths only from [${String(active)}]`);
    }
  }
}
