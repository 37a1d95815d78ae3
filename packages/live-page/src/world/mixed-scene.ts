import { CaptureWriter } from '@rserpool/capture';
import { MixedRun } from '@rserpool/testkit/mixed-world';
import type { PoolEvent } from '../events.ts';
import { componentOf } from '../scene/scene-view.ts';
import { WorldLog } from '../scene/world-log.ts';
import type { ComponentView, PoolView } from '../view.ts';

type LinkChange = Extract<PoolEvent, { type: 'link' }>['change'];

const keptPacketBytes = 30 * 1024 * 1024;

/** A world of `npm run worlds`, up to the moment at which an invariant is violated. */
export class MixedScene {
  readonly log: WorldLog;
  readonly packets?: CaptureWriter;
  readonly #run: MixedRun;
  /** Nothing happens after a violation. */
  #isOver = false;

  /** @param minutes virtual minutes with faults */
  constructor(seed: number, minutes: number, timeMs: number) {
    this.#run = new MixedRun(seed, { minutes });
    const { world } = this.#run.mixed;
    const log = new WorldLog(world, 0);
    this.log = log;
    // Before the invariants, so that the log has the message that violates one.
    world.observers.unshift(log, {
      onFault: (host, text) => log.add(host, { type: 'remark', mood: 'plain', text }),
      onLink: (change, from, to, oneWay) =>
        this.#noteLink(from, change === 'cut' && oneWay ? 'cut-one-way' : change, to),
    });
    if (world.fidelity !== 'typed') {
      const packets = new CaptureWriter(keptPacketBytes);
      this.packets = packets;
      world.observers.push({ onPacket: (packet) => packets.add(packet) });
    }
    this.advanceTo(timeMs);
  }

  get nowMs(): number {
    return this.log.nowMs;
  }

  get view(): PoolView {
    const { hosts, plan, world } = this.#run.mixed;
    return {
      nowMs: this.nowMs,
      components: hosts.map((name) => this.#componentOf(name)),
      notes: this.log.notes,
      totals: [
        { of: 'seed', text: String(world.clock.seed) },
        { of: 'fidelity', text: plan.fidelity },
        { of: 'events', count: world.clock.eventsRun },
      ],
    };
  }

  advanceTo(timeMs: number): void {
    if (this.#isOver) return;
    try {
      this.#isOver = this.#run.advanceTo(timeMs);
    } catch (error) {
      this.#isOver = true;
      // Invariants name registrars and elements by identifier, and the map by host.
      const names = Array.from(this.log.namesById, ([id, name]) => `${id} is ${name}`);
      this.log.add('Identifiers', { type: 'remark', mood: 'plain', text: names.sort().join(', ') });
      this.log.add('FAILURE', { type: 'remark', mood: 'bad', text: String(error) });
    }
  }

  continueWith(): void {
    // Visitors only watch: another world would not have this violation.
  }

  /** A host that is cut off from all others gets one note. */
  #noteLink(from: string, change: LinkChange, to: string): void {
    const { notes, nowMs } = this.log;
    const last = notes.at(-1);
    const event = last?.atMs === nowMs && last.who === from ? last.event : undefined;
    const isOneMore = event?.type === 'link' && event.change === change;
    if (isOneMore) notes.pop();
    this.log.add(from, { type: 'link', change, hosts: isOneMore ? [...event.hosts, to] : [to] });
  }

  #componentOf(name: string): ComponentView {
    const { mixed } = this.#run;
    const process = mixed.world.process(name);
    const isRegistrar = mixed.registrarHosts.includes(name);
    const kind = isRegistrar ? 'registrar' : mixed.elementHosts.includes(name) ? 'element' : 'user';
    const elementIds =
      process?.kind === 'user' ? process.sessions.map(({ session }) => session.state.element?.elementId) : [];
    const pool = mixed.poolOf(name);
    return {
      ...componentOf({ name, title: name, kind }, process, this.log, elementIds),
      ...(pool !== undefined && { pool }),
      verbs: [],
    };
  }
}
