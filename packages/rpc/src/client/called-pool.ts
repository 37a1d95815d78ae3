import type { CallClient, CallSession, NamedSession } from '@rserpool/rpc-engine';
import type { Host } from '@rserpool/pool-engine';
import { clearTimeout, setImmediate, setTimeout } from '@rserpool/runtime';
import type { ClientHook } from '../calls/hooks.ts';
import type { Store } from '../named/store.ts';

export const defaultTimeoutMs = 10_000;
export const realTimers = { setTimeout, clearTimeout, setImmediate };

export interface WaitingHooks {
  readonly session: CallSession | NamedSession | undefined;
  onClose(): void;
}

/** What calls need of their client. That is a `CallingPool`, or the in-process client of a `handler`. */
export interface CalledPool {
  readonly name: string;
  readonly timeoutMs: number;
  readonly host: Host;
  readonly client: CallClient;
  readonly store: Store | undefined;
  /** For the timeouts of calls. Unlike the host's, they can be refreshed. A simulated world brings its own. */
  readonly timers: typeof realTimers;
  /** The option `around`, with the outermost hook first. */
  readonly hooks?: readonly ClientHook[] | undefined;
  /** The calls that wait for a hook, and that closing their session or this client interrupts. */
  readonly waitingHooks: Set<WaitingHooks>;
  /** What the calls of a session wait for. */
  obstacleOf(session: Pick<CallSession, 'obstacle'>): string;
  close?(): Promise<void>;
}
