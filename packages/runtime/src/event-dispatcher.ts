import type { EventEmitter } from 'node:events';
import { types } from 'node:util';
import { AsyncContext } from './async-context.ts';

/** `once` wraps a function, and keeps the original as `listener`. */
type Listener = ((...args: unknown[]) => unknown) & { readonly listener?: unknown };

interface RetainedEvent {
  readonly args: unknown[];
  readonly notified: WeakSet<Listener>;
  /** Whether a new listener still gets the event. */
  readonly isCurrent: (wasHeard: boolean) => boolean;
  heardBy: 'nobody' | 'listener' | 'once-listener';
}

/**
 * Calls the listeners of one session or association. They run in its async context, and their exceptions and rejections go to `onError`
 * instead of into the engine or the process. Retained events also reach listeners that are attached later.
 * @internal
 */
export class EventDispatcher<Events extends Record<keyof Events, unknown[]>> {
  context: AsyncContext;
  readonly #emitter: EventEmitter;
  readonly #onError: (thrown: unknown, name: string) => void;
  #retained: Map<string, RetainedEvent> | undefined;
  #isReplayDue = false;

  constructor(
    emitter: EventEmitter<Events>,
    onError: (thrown: unknown, name: string) => void,
    context = AsyncContext.capture(),
  ) {
    this.#emitter = emitter as EventEmitter;
    this.#onError = onError;
    this.context = context;
  }

  /** Runs a callback of the application like a listener. */
  run(name: string, callback: () => unknown): void {
    this.context.run(() => {
      try {
        const result = callback();
        if (types.isPromise(result)) result.catch((thrown: unknown) => this.#onError(thrown, name));
      } catch (thrown) {
        this.#onError(thrown, name);
      }
    });
  }

  emit<Name extends keyof Events & string>(name: Name, ...args: Events[Name]): void {
    for (const listener of this.#listenersOf(name)) this.run(name, () => listener.apply(this.#emitter, args));
  }

  /** Emits an event, and repeats it for each later listener while `isCurrent` is true. */
  emitAndRetain<Name extends keyof Events & string>(
    name: Name,
    args: Events[Name],
    isCurrent: (wasHeard: boolean) => boolean,
  ): void {
    const event: RetainedEvent = { args, notified: new WeakSet(), isCurrent, heardBy: 'nobody' };
    (this.#retained ??= new Map()).set(name, event);
    this.watchNewListeners();
    this.#notifyNewListeners(name, event);
  }

  /** The emitter must call this after `removeAllListeners`, which also removes the listener that finds late ones. */
  watchNewListeners(): void {
    if (this.#retained === undefined) return;
    this.#emitter.off('newListener', this.#scheduleReplay).on('newListener', this.#scheduleReplay);
  }

  /** Gives new listeners their retained events now, so that they get them before the next message. */
  replay(): void {
    if (!this.#isReplayDue) return;
    this.#isReplayDue = false;
    for (const [name, event] of this.#retained ?? [])
      if (event.isCurrent(event.heardBy !== 'nobody')) this.#notifyNewListeners(name, event);
  }

  readonly #scheduleReplay = (): void => {
    this.#isReplayDue = true;
    void Promise.resolve().then(() => this.replay());
  };

  #notifyNewListeners(name: string, event: RetainedEvent): void {
    // A program that calls `once` again waits for the next occurrence. It would spin if it got the same one.
    const skipsOnce = event.heardBy === 'once-listener';
    for (const listener of this.#listenersOf(name).filter((each) => !event.notified.has(each))) {
      const isOnce = listener.listener !== undefined;
      if (isOnce && skipsOnce) continue;
      event.notified.add(listener);
      if (event.heardBy !== 'once-listener') event.heardBy = isOnce ? 'once-listener' : 'listener';
      this.run(name, () => listener.apply(this.#emitter, event.args));
    }
  }

  #listenersOf(name: string): Listener[] {
    return this.#emitter.rawListeners(name) as Listener[];
  }
}
