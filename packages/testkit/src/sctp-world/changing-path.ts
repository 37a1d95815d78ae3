import type { ProtocolParameters } from '@rserpool/sctp';
import { ownStackParametersOf, transportTiming } from '@rserpool/transport';
import { Draw } from '../mixed-world/draw.ts';
import type { AssociationEnd } from './association-end.ts';
import { allowedMs } from './invariants/keeps-pace.ts';
import type { PathSpeed, WindowHistory } from './invariants/keeps-pace.ts';
import type { PacketQuality } from './packet-path.ts';
import { SctpWorld } from './sctp-world.ts';

const phases = 4;
const maxPacketBytes = 1_252;
const stepMs = 5;

/**
 * Two endpoints with the library's timers exchange requests and replies, on a path whose delay and rate change. The path loses nothing, so each
 * exchange has a tight deadline, which a world with faults cannot have.
 */
export class ChangingPath {
  readonly world: SctpWorld;
  readonly #draw: Draw;
  readonly #parameters: Partial<ProtocolParameters>;
  #speed: PathSpeed = { roundTripMs: 1, bytesPerSecond: Infinity };

  constructor(seed: number) {
    this.world = new SctpWorld(seed, qualityOf(this.#speed));
    this.#draw = new Draw(this.world.clock.randomStream('changing path'));
    const library = ownStackParametersOf(transportTiming({}));
    const standard = { ...library, tuning: 'rfc9260', rtoMaxMs: 60_000, maxBurstPackets: 4 } as const;
    this.#parameters = this.#draw.chance(0.25) ? standard : library;
  }

  /** @throws WorldViolation */
  run(): void {
    const draw = this.#draw;
    this.#change(this.#drawSpeed());
    const ends = this.#connect();
    for (let phase = 0; phase < phases; phase += 1) {
      const [sender, receiver] = draw.chance(0.5) ? ends : [ends[1], ends[0]];
      const exchange = (sizeBytes: number, history: WindowHistory, speed = this.#speed): void =>
        this.#exchange(sender, receiver, sizeBytes, allowedMs(sizeBytes, speed, history, this.#parameters));
      const sizeBytes = draw.oneOf(100, 20_000, 100_000, 200_000);
      if (draw.chance(0.5)) this.world.clock.runFor(draw.between(0, 60_000));
      exchange(sizeBytes, 'cold');
      exchange(sizeBytes, 'warm');
      const [before, after] = [this.#speed, this.#drawSpeed()];
      // A shorter delay in mid-flight would let packets overtake each other, which counts as loss.
      if (after.roundTripMs < before.roundTripMs) this.#change(after);
      else this.world.clock.setTimer(draw.between(0, before.roundTripMs), () => this.#change(after));
      const slowest = {
        roundTripMs: Math.max(before.roundTripMs, after.roundTripMs),
        bytesPerSecond: Math.min(before.bytesPerSecond, after.bytesPerSecond),
      };
      for (let count = 0; count < 3; count += 1) exchange(sizeBytes, 'surprised', slowest);
    }
  }

  #drawSpeed(): PathSpeed {
    return {
      roundTripMs: this.#draw.oneOf(20, 40, 100, 300, 600, 1_200, 2_000) * this.#draw.between(1, 1.2),
      bytesPerSecond: this.#draw.oneOf(30_000, 125_000, 2_500_000, 12_500_000),
    };
  }

  #change(speed: PathSpeed): void {
    this.#speed = speed;
    this.world.tellFault(`the path changes to ${JSON.stringify(speed)}`);
    this.world.network.quality = qualityOf(speed);
  }

  #connect(): readonly [AssociationEnd, AssociationEnd] {
    const { world } = this;
    const options = {
      endpoint: { parameters: this.#parameters },
      maxPacketBytes,
      largerPacketsBytes: [],
      isCloseToWrap: false,
      isWildcard: false,
      onAccepted: () => undefined,
    };
    const client = world.start(world.addMachine('x', ['10.1.0.1'], 5_000), options);
    const server = world.start(world.addMachine('y', ['10.1.0.2'], 5_000), options);
    const opened = client.connect(server.machine, ['10.1.0.2'], {});
    world.clock.runFor(2 * this.#speed.roundTripMs + 100);
    const [accepted] = server.ends;
    if (accepted !== undefined && opened.isUp) return [opened, accepted];
    return world.violation('keeps-pace', 'the handshake takes more than two round trips');
  }

  /** One message, and a short reply. */
  #exchange(sender: AssociationEnd, receiver: AssociationEnd, sizeBytes: number, limitMs: number): void {
    const { clock } = this.world;
    const deadlineMs = clock.nowMs + limitMs;
    let replies = 0;
    receiver.application = { onMessage: () => void receiver.send(0, false, 10) };
    sender.application = { onMessage: () => void (replies += 1) };
    if (sender.takes) sender.send(0, false, sizeBytes);
    while (clock.nowMs < deadlineMs) {
      clock.runFor(stepMs);
      if (replies > 0) return;
    }
    const what = `${sender.name} has no reply to ${sizeBytes} bytes after ${Math.round(limitMs)} ms`;
    this.world.violation('keeps-pace', `${what}, on a path of ${JSON.stringify(this.#speed)}`);
  }
}

function qualityOf({ roundTripMs, bytesPerSecond }: PathSpeed): PacketQuality {
  const delay = { kind: 'constant', delayMs: roundTripMs / 2 } as const;
  const faults = { loss: 0, duplication: 0, reordering: 0, reorderingDelay: delay, corruption: 0 };
  return { delay, bytesPerSecond, queueBytes: Infinity, ...faults };
}
