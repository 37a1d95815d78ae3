import { addAbortListener } from 'node:events';
import type { Cause, PoolEvent } from '@rserpool/live-page/events';
import type { Verb } from '@rserpool/live-page/view';
import { printable } from '@rserpool/wire';
import { type DemoOrder, type DemoPool, orderVariable } from './demo-order.ts';
import { type DemoEvent, DemoProcess } from './demo-process.ts';

export const phases = ['off', 'works', 'hangs', 'unplugged', 'leaves'] as const;
export type Phase = (typeof phases)[number];

/** A registrar, element or user, on this machine or another. Its name tells its kind and its identifier. */
export interface Component {
  readonly name: string;
  /** The address of another machine. */
  readonly machine?: string;
  readonly phase: Phase;
  /** Does one of {@link verbsOf}. */
  act(verb: Verb, cause?: Cause): void;
}

/** What happens to the process of a component. */
export type LifeEvent = Extract<PoolEvent, { readonly type: Verb | 'exit' | 'no-registrar' }>;

export interface ComponentObserver {
  /** @param event undefined if only its phase has changed */
  onChange(of: Component, event: LifeEvent | undefined): void;
  /** Whatever else its process prints. */
  onReport?(from: Component, event: DemoEvent): void;
}

const possible: Readonly<Record<Phase, readonly Verb[]>> = {
  off: ['start'],
  works: ['kill', 'unplug', 'hang', 'drain'],
  hangs: ['kill', 'wake'],
  unplugged: ['kill', 'wake'],
  leaves: ['kill'],
};

/** What can be done in this pool at all. */
export function verbsIn({ transport, keys }: DemoPool): readonly Verb[] {
  // See unpluggable.ts.
  const usesDatagrams = keys === undefined && (transport === 'auto' || transport === 'sctp-udp');
  return [...new Set(Object.values(possible).flat())].filter((verb) => verb !== 'unplug' || usesDatagrams);
}

/** What can be done to a component now. */
export function verbsOf({ phase }: Component, pool: DemoPool): readonly Verb[] {
  return possible[phase].filter((verb) => verbsIn(pool).includes(verb));
}

/** A process does these to itself (unpluggable.ts): one that a real SIGSTOP has stopped would outlive a killed demo. */
const signals = {
  hang: { signal: 'SIGSTOP', phase: 'hangs' },
  wake: { signal: 'SIGCONT', phase: 'works' },
  drain: { signal: 'SIGTERM', phase: 'leaves' },
  unplug: { signal: 'SIGUSR2', phase: 'unplugged' }, // as for the way back
} as const;

/** Of the reason why a process has ended. */
export const maxWhyLength = 300;

/** A component on this machine, which keeps its name and identifier when it gets a new process. */
export class LocalComponent implements Component {
  readonly name: string;
  readonly #order: () => DemoOrder;
  readonly #observer: ComponentObserver;
  #process: DemoProcess | undefined;
  #phase: Phase = 'off';
  /** A killed process can be killed again until it has ended, which is no news. */
  #killedProcess: DemoProcess | undefined;

  constructor(name: string, order: () => DemoOrder, observer: ComponentObserver) {
    this.name = name;
    this.#order = order;
    this.#observer = observer;
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** The latest one. */
  get process(): DemoProcess | undefined {
    return this.#process;
  }

  start(): DemoProcess {
    const process = DemoProcess.member(this.name, { [orderVariable]: JSON.stringify(this.#order()) });
    this.#process = process;
    this.#change('works', { type: 'start', pid: process.pid });
    process.on('event', (event) => {
      if (event.event === 'no-registrar') this.#observer.onChange(this, { type: 'no-registrar' });
      else this.#observer.onReport?.(this, event);
    });
    void process.exited.then((exitCode) => {
      const lastError = process.errors.trim().split('\n').at(-1) ?? '';
      const why = exitCode === 1 ? printable(lastError).slice(0, maxWhyLength) : undefined;
      this.#change('off', this.#phase === 'leaves' ? undefined : { type: 'exit', exitCode, why });
    });
    return process;
  }

  act(verb: Verb, cause?: Cause): void {
    if (verb === 'start') this.start();
    else if (verb === 'kill') {
      if (this.#killedProcess === this.#process) return;
      this.#killedProcess = this.#process;
      this.#process?.kill('SIGKILL');
      this.#change('leaves', { type: verb, ...cause });
    } else {
      const { signal, phase } = signals[verb === 'wake' && this.#phase === 'unplugged' ? 'unplug' : verb];
      this.#process?.tell(signal);
      this.#change(verb === 'wake' ? 'works' : phase, { type: verb, ...cause });
    }
  }

  /** Shuts it down gracefully, and kills it if it hangs, takes longer than `limitMs`, or `hurry` fires. */
  async end(limitMs: number, hurry?: AbortSignal): Promise<void> {
    const process = this.#process;
    if (process === undefined || this.#phase === 'off') return;
    if (this.#phase === 'unplugged') this.act('wake');
    const limit = setTimeout(() => process.kill('SIGKILL'), this.#phase === 'hangs' ? 0 : limitMs);
    this.#phase = 'leaves';
    process.tell('SIGTERM');
    const listener = hurry && addAbortListener(hurry, () => process.kill('SIGKILL'));
    await process.exited;
    listener?.[Symbol.dispose]();
    clearTimeout(limit);
  }

  #change(phase: Phase, event: LifeEvent | undefined): void {
    this.#phase = phase;
    this.#observer.onChange(this, event);
  }
}
