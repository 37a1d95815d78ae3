import type { AsapMessage, EnrpMessage, MessageTransport } from '@rserpool/wire';
import type {
  PoolWorld,
  ProcessChange,
  ProcessEvent,
  RegistrarProcess,
  UserProcess,
  WorldObserver,
  WorldProcess,
} from '@rserpool/virtual-network';

/**
 * A promise that is checked while a world runs: what an observer hears, and four further moments. It throws a WorldViolation
 * by {@link Invariant.violated}; it changes nothing.
 */
export abstract class Invariant implements WorldObserver {
  abstract readonly name: string;
  protected readonly world: PoolWorld;

  constructor(world: PoolWorld) {
    this.world = world;
  }

  onAsapSent?(by: WorldProcess, to: MessageTransport, message: AsapMessage): void;
  onAsapReceived?(by: WorldProcess, from: MessageTransport, message: AsapMessage): void;
  onEnrpSent?(by: WorldProcess, to: MessageTransport, message: EnrpMessage): void;
  onEnrpReceived?(by: WorldProcess, from: MessageTransport, message: EnrpMessage): void;
  onEvent?(by: WorldProcess, event: ProcessEvent): void;
  onProcess?(process: WorldProcess, change: ProcessChange): void;
  /** Something has just happened in this registrar, and nowhere else. */
  afterRegistrarEvent?(registrar: RegistrarProcess): void;
  /** Likewise. */
  afterUserEvent?(user: UserProcess): void;
  /** Called now and then, for checks that are too expensive after every event. */
  now?(): void;
  /** After healing: a text about what is still wrong; undefined if the invariant holds. */
  unsettled?(): string | undefined;
  /** Everything was stopped gracefully, and time has passed. */
  stopped?(): void;

  protected violated(what: string): never {
    return this.world.violation(this.name, what);
  }
}

/** What a world may do that relaxes an invariant. */
export interface WorldRules {
  /** Messages are spoilt: they may lead a user to an element of another pool, which refuses its cookie, for instance. */
  readonly mangled: boolean;
}
