// The frames that a relay sends to the browser client. On the wire, each is a flat JSON object without its `type`.
import type { CallCount, MissedCalls, LossCounts, StepStatus } from '@rserpool/rpc-engine';

export type Frame = UpdateFrame | NewSessionFrame | PauseFrame | MissFrame | OverloadedFrame;

/** Progress of the call. An empty update is a heartbeat. */
export interface UpdateFrame {
  readonly type: 'update';
  readonly update: Update;
}

/** The session was new, and the call has not run. The client repeats it with this token, which gives it a stable idempotency key. */
export interface NewSessionFrame {
  readonly type: 'new-session';
  readonly token: string;
}

/**
 * The last frame of a response. The run waits for a lookup with this ticket, which confirms all frames so far. In a named session, the
 * response stays open until then, so that the relay can tell a slow reader from a closed tab.
 */
export interface PauseFrame {
  readonly type: 'pause';
  readonly ticket: string;
  /** Undefined if the client has to search for this relay, for example because a step is still running there. */
  readonly resend: Resend | undefined;
}

/**
 * When the client sends the whole call again, to any relay, instead of searching for the paused run.
 *
 * - `now`: without a lookup.
 * - `after-miss`: if its first lookup reaches another relay.
 * - `after-unexpected-miss`: the same, but the server then logs the call as unfinished, so the next request says `interrupted`.
 */
export type Resend = 'now' | 'after-miss' | 'after-unexpected-miss';

/** The answer to a lookup that has not found its run: another relay may have the run, or it was here and has ended. */
export interface MissFrame {
  readonly type: 'miss';
  readonly miss: 'elsewhere' | 'gone';
}

/** The relay has no memory to spare or is shutting down, and has not made the call. */
export interface OverloadedFrame {
  readonly type: 'overloaded';
  readonly error: WireError;
}

/** The client applies an update atomically. So an item and its position, or a result and its token, share one. */
export type Update = StateUpdate & StreamUpdate & StepsUpdate & LossUpdate & NamedUpdate & CallEnd;

interface StateUpdate {
  readonly token?: string;
  /** The token differs by more than its age. */
  readonly changed?: boolean;
  /** The update is stale if another call has changed the session since the request. */
  readonly bound?: boolean;
  /** The call has had an effect that no token shows. If it ends here, the client appends this to its token, so the next call gets another key. */
  readonly spent?: string | undefined;
}

interface StreamUpdate {
  /** The call is a stream, so the session's other calls need not wait for it. */
  readonly stream?: boolean;
  readonly item?: string;
  /** Where the next request continues. Only relays parse it. */
  readonly position?: string;
  /** Checksums of the stream's first items, for the next request. Sent only when they change. */
  readonly prefixes?: string;
  /** The stream has uncommitted changes. If its reader leaves at this item, a request with this position commits them. */
  readonly leave?: string | undefined;
}

interface StepsUpdate {
  /** The call has steps: it begins a journal, or continues the one that the client has sent. */
  readonly opens?: 'new' | 'held';
  /** New segments of the journal, with dots between them. Empty in a named session, where the store has got them. */
  readonly segments?: string;
  /** What a call of a named session waits for, for the message of its timeout. Empty once it runs. */
  readonly waits?: string;
  /** With `opens` in a named session: the id under which the store has the call. */
  readonly storedId?: string;
  /** True: a step has its own time limit, so the default timeout stops. False, or the end of the run: the default timeout starts again. */
  readonly holdsTimeout?: boolean;
  /** A step waits for the running ones to end, unless the client shows by a lookup that it can find this relay. */
  readonly delayed?: boolean;
  /** What a Stop would meet from now on, also in later runs. */
  readonly steps?: StepStatus | 'none';
  /** The journal is no longer needed. */
  readonly finished?: boolean;
}

interface LossUpdate {
  /** The servers that were lost during the call, for its error and its next request. Sent when the counts change. */
  readonly losses?: LossCounts;
  /** The relay is shutting down. If the run breaks off from now on, that is neither a loss nor a cut-off. */
  readonly draining?: boolean;
}

interface NamedUpdate {
  /** With either of the other members: the relay's wall clock. */
  readonly clockMs?: number;
  /** With a result: how many calls of the named session have ended. Later calls send that as `earlierCalls`. */
  readonly endedCalls?: CallCount;
  /** With the error `perhaps-done`: this request has had no effect. The client repeats it if that can help. */
  readonly missedCalls?: MissedCalls;
}

/** Either member ends the call. */
interface CallEnd {
  readonly result?: string;
  readonly error?: WireError;
}

export interface WireError {
  readonly code: string;
  readonly message: string;
  readonly data?: string | undefined;
  readonly done?: boolean | undefined;
}

type WireFrame =
  | Update
  | { readonly first: string }
  | Omit<PauseFrame, 'type'>
  | Omit<MissFrame, 'type'>
  | { readonly full: true; readonly error: WireError };

export function encodeFrame(frame: Frame): string {
  return JSON.stringify(toWire(frame));
}

export function decodeFrame(json: string): Frame {
  const wire = JSON.parse(json) as WireFrame;
  if ('first' in wire) return { type: 'new-session', token: wire.first };
  if ('ticket' in wire) return { type: 'pause', ticket: wire.ticket, resend: wire.resend };
  if ('miss' in wire) return { type: 'miss', miss: wire.miss };
  if ('full' in wire) return { type: 'overloaded', error: wire.error };
  return { type: 'update', update: wire };
}

function toWire(frame: Frame): WireFrame {
  switch (frame.type) {
    case 'update':
      return frame.update;
    case 'new-session':
      return { first: frame.token };
    case 'pause':
      return { ticket: frame.ticket, resend: frame.resend };
    case 'miss':
      return { miss: frame.miss };
    case 'overloaded':
      return { full: true, error: frame.error };
  }
}
