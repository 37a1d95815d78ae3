// What a page and a relay, which is a gateway or a `handler`, tell each other (docs/reference/formats/calls.md). The page holds all that a call needs,
// so any relay can continue it. Values are texts of core's codec.
import type { CallCount, LossCounts } from '@rserpool/rpc-engine';

export const requestType = 'application/vnd.rserpool.call+json';
/** One frame (frames.ts) in each event. Most proxies do not buffer this type. */
export const eventType = 'text/event-stream';
/** In a frame's token, this stands for the whole cookie that the page has sent or got last in this run. */
export const sameWhole = '=';
/** The query of a request that only asks whether its origin is allowed. Any page may read the refusal. */
export const originQuery = '?origin';
/**
 * The type of a response that is only an `overloaded` frame, on one line. The relay has not read the request, which may be a lookup. In an
 * event, that frame means that the call has not been made.
 */
export const overloadedType = 'application/vnd.rserpool.frames';

/** The body of `POST /v1/calls/POOL/METHOD`. */
export interface PageRequest {
  /** Drawn at random for each call. */
  readonly id: string;
  /** Earlier requests for this call, any of which may have reached a server. */
  readonly tries: number;
  readonly input: string;
  /** Empty for a new session, and absent without one. A named session stands here in place of a token. */
  readonly token?: string | NamedTry | undefined;
  readonly key?: string | undefined;
  /** From the last frame that the page has used. */
  readonly position?: string | undefined;
  /** The last ones that a frame has brought. */
  readonly prefixes?: string | undefined;
  /** Until the deadline; null if there is none. */
  readonly leftMs?: number | null | undefined;
  /** The application has set the deadline, so it also holds for a stream. */
  readonly firm?: boolean | undefined;
  /** Drawn at random for each request. Lookups find the run by it. */
  readonly run: string;
  /** The segments of the unfinished call, with dots between them. Empty if this call cannot be that one. */
  readonly journal?: string | undefined;
  /** The reader has left that call at `position`. */
  readonly leaves?: boolean | undefined;
  /** The page does not expect its lookups to find this relay again. */
  readonly roams?: boolean | undefined;
  /** How much the journal may grow while the page still prefers resending the call to searching. */
  readonly resendBytes?: number | undefined;
  /** A lookup of this call has reached another relay, and the page has resent the call. */
  readonly moved?: boolean | undefined;
  /** The call's previous run, which this relay ends if it still has it. */
  readonly replaces?: string | undefined;
  /** An earlier run of this call was lost, so a server may have logged the call as unfinished. */
  readonly interrupted?: boolean | undefined;
  readonly losses?: LossCounts | undefined;
  /** The last of those losses was the call's previous relay, which only the page knows. */
  readonly lostRelay?: boolean | undefined;
}

/** What a request says in a named session, whose state and journal are in the handler's store. */
export interface NamedTry {
  /** The session's id. */
  readonly session: string;
  /** The call is none of the session's first so many ended calls. A request that arrives late then cannot run a forgotten call again. */
  readonly earlierCalls: CallCount;
  /** The call's first request left no sooner, on the relays' wall clock. Undefined until the page has heard their time. */
  readonly sinceMs?: number | undefined;
  /** An earlier request has lost a race, so this one takes its turn before it runs. */
  readonly hasLostRace?: boolean | undefined;
  /** The unfinished call that it continues, by the id that `$unfinished` has given. */
  readonly resumes?: string | undefined;
  /** The page has seen that call as stopped, and wants it continued all the same. */
  readonly resumesStopped?: boolean | undefined;
  /** It continues that call because its first caller has repeated it. */
  readonly isRepeat?: boolean | undefined;
  /** Defined if the request stops the call at `position`: the number of earlier requests. Its result says whether the call has committed. */
  readonly stopAfter?: number | undefined;
  /** The `id` of a stream with steps that the page is reading. A change does not wait for that, since its reader may wait for the change. */
  readonly stream?: string | undefined;
}

/**
 * A small request that only the relay which has the run can serve. With the ticket of a pause, it confirms all frames before that, and gets
 * the next ones. Without, it asks for a pause, which makes a buffering proxy deliver the response so far.
 */
export interface Lookup {
  readonly run: string;
  readonly ticket?: string;
}

/** Both clients say this to a loop over a result. */
export const notAStream =
  "the call has returned a value instead of a stream. Await it. If the method is a stream, exclude it from the server's hook that has answered in its place.";
