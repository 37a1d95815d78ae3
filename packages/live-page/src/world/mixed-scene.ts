import { CaptureWriter } from '@rserpool/capture';
import { MixedRun } from '@rserpool/testkit/mixed-world';
import { componentOf } from '../scene/scene-view.ts';
import { WorldLog } from '../scene/world-log.ts';
import type { ComponentView, PoolView } from '../view.ts';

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
      onFault: (host, what) => log.note(host, 'plain', what),
      onLink: (change, from, to, oneWay) => {
        const cut = oneWay ? 'cannot send to' : 'is cut off from';
        const start = change === 'cut' ? cut : 'is connected again to';
        // A host that is cut off from all others gets one note.
        const last = log.notes.at(-1);
        const isOneMore = last?.atMs === log.nowMs && last.who === from && last.text.startsWith(start);
        if (isOneMore) log.notes.pop();
        log.note(from, 'plain', isOneMore ? `${last.text}, ${to}` : `${start} ${to}`);
      },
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
        ['seed', String(world.clock.seed)],
        ['fidelity', plan.fidelity],
        ['events', String(world.clock.eventsRun)],
      ],
    };
  }

  advanceTo(timeMs: number): void {
    if (this.#isOver) return;
    try {
      this.#isOver = this.#run.advanceTo(timeMs);
    } catch (error) {
      this.#isOver = true;
      this.log.note('FAILURE', 'bad', this.#withNames(String(error)));
    }
  }

  continueWith(): void {
    // Visitors only watch: another world would not have this violation.
  }

  /** Names instead of the identifiers of registrars and elements. */
  #withNames(text: string): string {
    return text.replaceAll(/\d{6,}/g, (digits) => {
      const id = Number(digits);
      return this.log.registrarName(id) ?? this.log.elementName(id) ?? digits;
    });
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
