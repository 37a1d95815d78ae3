import type { AsapMessage, EnrpMessage, MessageTransport } from '@rserpool/wire';
import type {
  EventOwner,
  PoolProcess,
  PoolWorld,
  ProcessChange,
  ProcessEvent,
  WorldObserver,
  WorldProcess,
} from '@rserpool/virtual-network';
import {
  GoneElementsGone,
  HomeKnown,
  LiveElementsPresentOnce,
  MeshComplete,
  TablesEmptyAfterStop,
  ViewsAgree,
} from './agreement.ts';
import {
  ChecksumCoversElements,
  GivenAsRegistered,
  OneOwner,
  RegistrationsLast,
  TablesWithinLimits,
} from './handlespaces.ts';
import { Dispatcher } from './dispatcher.ts';
import type { Invariant, WorldRules } from './invariant.ts';
import { ProgressUnderFaults } from './progress-under-faults.ts';
import {
  ListedElementsKept,
  OnlyTheHomeSpeaks,
  TablesComplete,
  UpdatesObeyed,
  UpdatesTold,
} from './replication.ts';
import { NoStorm, NoTimerLeaks, SteadyMemory } from './resources.ts';
import { MessagesWithinLimits, NoKnownDeadElementGiven, SelectedWasListed } from './selection.ts';
import { SessionLedger } from './session-ledger.ts';
import {
  CookiesNeverGoBack,
  ExecutedOnce,
  NoWorkWithoutState,
  RequestsAnswered,
  RequestsInOrder,
} from './sessions.ts';
import { ClaimsSettled, TakeoverArbitration } from './takeovers.ts';
import { MismatchesFollowed, OwnElementsAsked, PeersWatched } from './watching.ts';

/** All invariants of a world, which get its events: test/simulation/README.md. */
export class AllInvariants extends Dispatcher<Invariant> implements WorldObserver {
  readonly steadyMemory: SteadyMemory;
  readonly #world: PoolWorld;
  readonly #ledger: SessionLedger;
  readonly #afterRegistrarEvent = this.having('afterRegistrarEvent');
  readonly #afterUserEvent = this.having('afterUserEvent');
  readonly #onProcess = this.having('onProcess');
  readonly #onEvent = this.having('onEvent');
  readonly #asapSent = this.having('onAsapSent');
  readonly #asapReceived = this.having('onAsapReceived');
  readonly #enrpSent = this.having('onEnrpSent');
  readonly #enrpReceived = this.having('onEnrpReceived');
  readonly #processes = new Map<EventOwner, PoolProcess>();

  constructor(world: PoolWorld, rules: WorldRules) {
    const ledger = new SessionLedger(world);
    const steadyMemory = new SteadyMemory(world);
    super([
      new ChecksumCoversElements(world),
      new OneOwner(world),
      new OnlyTheHomeSpeaks(world),
      new TakeoverArbitration(world, rules),
      new UpdatesTold(world),
      new UpdatesObeyed(world, rules),
      new TablesComplete(world, rules),
      new ListedElementsKept(world, rules),
      new GivenAsRegistered(world),
      new RegistrationsLast(world),
      new ClaimsSettled(world),
      new MismatchesFollowed(world, rules),
      new OwnElementsAsked(world),
      new PeersWatched(world),
      new MessagesWithinLimits(world),
      new NoKnownDeadElementGiven(world),
      new SelectedWasListed(world),
      new RequestsInOrder(world, ledger),
      new ExecutedOnce(world, ledger),
      new CookiesNeverGoBack(world, ledger, rules),
      new NoWorkWithoutState(world),
      new TablesWithinLimits(world),
      new NoTimerLeaks(world),
      new NoStorm(world),
      new ViewsAgree(world),
      new MeshComplete(world),
      new LiveElementsPresentOnce(world),
      new GoneElementsGone(world),
      new HomeKnown(world),
      new ProgressUnderFaults(world, ledger, rules),
      new RequestsAnswered(world, ledger),
      steadyMemory,
      new TablesEmptyAfterStop(world),
    ]);
    this.steadyMemory = steadyMemory;
    this.#world = world;
    this.#ledger = ledger;
  }

  /** To be called before anything is started. */
  watch(): void {
    this.#world.observers.push(this);
    this.#world.clock.afterEvent = (owner) => this.#happened(owner);
  }

  onProcess(process: WorldProcess, change: ProcessChange): void {
    if (change === 'started') {
      const started = this.#world.process(process.name);
      if (started !== undefined) this.#processes.set(process.node, started);
    } else if (change === 'killed' || change === 'vanished') {
      this.#processes.delete(process.node);
      this.#ledger.forget(process);
    }
    for (const invariant of this.#onProcess) invariant.onProcess?.(process, change);
  }

  onEvent(by: WorldProcess, event: ProcessEvent): void {
    for (const invariant of this.#onEvent) invariant.onEvent?.(by, event);
    this.#ledger.note(by, event);
  }

  onAsapSent(by: WorldProcess, to: MessageTransport, message: AsapMessage): void {
    for (const invariant of this.#asapSent) invariant.onAsapSent?.(by, to, message);
  }

  onAsapReceived(by: WorldProcess, from: MessageTransport, message: AsapMessage): void {
    for (const invariant of this.#asapReceived) invariant.onAsapReceived?.(by, from, message);
  }

  onEnrpSent(by: WorldProcess, to: MessageTransport, message: EnrpMessage): void {
    for (const invariant of this.#enrpSent) invariant.onEnrpSent?.(by, to, message);
  }

  onEnrpReceived(by: WorldProcess, from: MessageTransport, message: EnrpMessage): void {
    for (const invariant of this.#enrpReceived) invariant.onEnrpReceived?.(by, from, message);
  }

  #happened(owner: EventOwner): void {
    const process = this.#processes.get(owner);
    if (process?.kind === 'registrar') {
      for (const invariant of this.#afterRegistrarEvent) invariant.afterRegistrarEvent?.(process);
    } else if (process?.kind === 'user') {
      for (const invariant of this.#afterUserEvent) invariant.afterUserEvent?.(process);
    }
  }
}
