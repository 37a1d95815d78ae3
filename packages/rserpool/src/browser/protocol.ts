// What a page and a relay, which is a gateway or a `handler`, tell each other (docs/formats/calls.md). The page holds all that a call needs,
// so any relay can continue it. Values are texts of core's codec.

export const requestType = 'application/vnd.rserpool.call+json';
/** One {@link Frame} in each event. Most proxies do not buffer this type. */
export const eventType = 'text/event-stream';
/** In a frame's token, this stands for the whole cookie that the page has sent or got last in this run. */
export const sameWhole = '=';
/** The query of a request that only asks whether its origin is allowed. Any page may read the refusal. */
export const originQuery = '?origin';
/** As rserpool 0.3 has it: one frame on each line. */
export const frameType = 'application/vnd.rserpool.frames';

/** The body of `POST /v1/calls/POOL/METHOD`. */
export interface PageRequest {
  /** Drawn at random for each call. */
  readonly id: string;
  /** Earlier requests for this call, any of which may have reached a server. */
  readonly tries: number;
  readonly input: string;
  /** Empty for a new session, and absent without one. */
  readonly token?: string | undefined;
  readonly key?: string | undefined;
  /** From the last frame that the page has used. */
  readonly position?: string | undefined;
  /** Until the deadline; null if there is none. */
  readonly leftMs?: number | null | undefined;
  /** The application has set the deadline, so it also holds for a stream. */
  readonly firm?: boolean | undefined;
  /** Drawn at random for each request. Pages of 0.3 send none, and know nothing of what follows. */
  readonly run?: string | undefined;
  /** The segments of the unfinished call, with dots between them. Empty if this call cannot be that one. */
  readonly journal?: string | undefined;
  /** The reader has left that call at `position`. */
  readonly leaves?: boolean | undefined;
  /** The page does not expect its lookups to find this relay again. */
  readonly roams?: boolean | undefined;
}

/**
 * A small request that only the relay which has the run can serve. With the ticket of a pause, it confirms all frames before that, and gets
 * the next ones. Without, it asks for a pause, which makes a buffering proxy deliver the response so far.
 */
export interface Lookup {
  readonly run: string;
  readonly ticket?: string;
}

/** The members of a frame count together or not at all. One without any is a sign of life. */
export interface Frame {
  /** The session was new, and the call has not run. It can be made with this token, which gives it a key that survives a retry. */
  readonly first?: string;
  /** The call is a stream, so others need not wait for it. */
  readonly stream?: boolean;
  readonly item?: string;
  readonly token?: string;
  /** The token differs by more than its age. */
  readonly changed?: boolean;
  /** The frame is void if another call has changed the session since the request. */
  readonly bound?: boolean;
  readonly position?: string;
  /** The stream has changes that are not committed. If its reader leaves at this item, a request with this position commits them. */
  readonly leave?: string | undefined;
  /** The call has had an effect that no token shows. If it ends here, the page appends this to its token, and the next call gets another key. */
  readonly spent?: string | undefined;
  /** The call has steps: it begins a journal, or continues the one that the page has sent. */
  readonly opens?: 'new' | 'held';
  /** New segments of the journal, with dots between them. */
  readonly segments?: string;
  /** True: a step has its own time limit, so the default timeout stops. False, or the end of the run: the default timeout starts again. */
  readonly holdsTimeout?: boolean;
  /** The journal is of no further use. */
  readonly finished?: boolean;
  /** The response ends here, and the run pauses until a lookup brings this. */
  readonly ticket?: string;
  /** The answer to a lookup: another relay may have the run, or it was here and has ended. */
  readonly miss?: 'elsewhere' | 'gone';
  /** Beside an error: this relay has no room, and has not made the call. */
  readonly full?: boolean;
  /** Either of these ends the call. */
  readonly result?: string;
  readonly error?: {
    readonly code: string;
    readonly message: string;
    readonly data?: string | undefined;
    readonly done?: boolean | undefined;
  };
}
