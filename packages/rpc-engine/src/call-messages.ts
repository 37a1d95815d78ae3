// The messages of calls, on stream 0: a head in JSON, and behind a line feed the value that it carries (docs/reference/formats/calls.md).
import { PayloadProtocol } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';
import { concatenate, decodeUtf8, encodeUtf8 } from '@rserpool/pool-engine/internal';
import { isHistoryName } from './history-name.ts';
import { measureJson } from './json-measure.ts';
import type { NamedHead, Verdict } from './named/named-protocol.ts';
import { unpack } from './packed/unpack.ts';
import { isShortCall, readShortReply, readShortRequest } from './short-heads.ts';
import { isBuffer, toBuffer } from './value-notes.ts';
import { decodeText } from './values.ts';
import type { EncodedValue } from './values.ts';

/** The version of the format. A peer that speaks only an earlier one makes or gets no calls. */
export const callVersion = 6;

/** A client of 1.0.0 sends a call with this number after `hello`, and servers ignore it. */
export const probeId = 0;

/** The number of the call with which a client asks for a sign of life. No other call has it. */
export const signOfLifeId = Number.MAX_SAFE_INTEGER;

/** No handler has this name. The call only gets a new cookie. */
export const sealMethod = '';

/** What the input of that call asks for. Each starts a new history, and `abandon` also ends an unfinished call. */
export function renewalOf(
  input: EncodedValue,
): { readonly fresh: boolean; readonly abandon: boolean } | undefined {
  const options = typeof input === 'string' ? decodeText(input) : undefined;
  if (!isRecord(options)) return undefined;
  const renewal = { fresh: options['fresh'] === true, abandon: options['abandon'] === true };
  return renewal.fresh || renewal.abandon ? renewal : undefined;
}

/** Of all sealed segments of a call's journal. */
export const maxJournalBytes = 16 * 1_048_576;

/** Where a reader has left its stream. A call that is no stream is left at 0 items, if it is stopped during a group of steps. */
export interface Departure {
  /** Items that it has read. */
  readonly items: number;
}

/** The credit of a stream: items that may be on their way or wait at the caller, until the application takes some. */
export const streamWindow = 64;
/** The same for the parts of an upload. */
export const uploadWindow = 8;

/** What a caller's hook has added to a call, such as a token. */
export type CallMeta = Readonly<Record<string, string>>;

/** First on each connection: what came before it was meant for another server. */
export interface Hello {
  readonly type: 'hello';
  /** Drawn at random. With the number of a call it makes the call's key. */
  readonly session: string;
  /** Always false and 0. Nothing reads them, but a server of 1.0.0 demands both. */
  readonly hasState?: false;
  readonly state?: 0;
  /** While calls run, the caller wants to hear of the server this often. */
  readonly workingMs: number;
  /** A cookie may have only what has changed. */
  readonly joins?: boolean;
  /** The calls of a session must fail if the service has no state. Gateways and `rserpool call` use a session for any service. */
  readonly needsState?: boolean;
  /** The newest that the caller speaks. Default 1. */
  readonly version?: number;
}

/** Carries the input. */
export interface CallHead {
  readonly type: 'call';
  readonly id: number;
  readonly method: string;
  /** 1 for the first server that gets the call, not counting those that sent it away. */
  readonly attempt: number;
  /** Items of a stream that the caller has, and those of them that its application has taken. */
  readonly received: number;
  readonly taken: number;
  readonly meta?: CallMeta | undefined;
  /** As named by `open`. */
  readonly session?: number | undefined;
  /** Of the items that were received. */
  readonly checksum?: string | undefined;
  /** For the call's key, in place of the caller's name and the call's number. */
  readonly key?: string | undefined;
  /** For the call's key, in place of its number: that of the call which it repeats. */
  readonly repeats?: number | undefined;
  /** The call's key does not depend on the order of properties. */
  readonly sorted?: boolean | undefined;
  /** The last that a server has said of this call in `progress`. */
  readonly resume?: string | undefined;
  /** The deadline: the caller's clock, and the milliseconds that remain. */
  readonly at?: number | undefined;
  readonly left?: number | undefined;
  /** The application has set the deadline, so it also holds if the call turns out to be a stream. */
  readonly firm?: boolean | undefined;
  /** The caller wants a new cookie with the whole state, which can serve as a token. */
  readonly whole?: boolean | undefined;
  /** The property of the input that comes in parts; empty for the input itself. */
  readonly upload?: string | undefined;
  /** The caller holds a journal of this call. With a state, the cookie decides whether the call continues one. */
  readonly journal?: boolean | undefined;
  /** The stream has steps, and runs again only to end where its reader has left. */
  readonly departure?: Departure | undefined;
  /** The caller only relays the call for a web page, which holds the state and the journal. */
  readonly page?: PageRouting | undefined;
  /** Whether the page has lost an earlier run, rather than left it between two steps. */
  readonly interrupted?: boolean | undefined;
  /** For a service with owners, in place of `key`, into which a gateway has put its own idea of who calls. */
  readonly ownerKey?: string | undefined;
  /** The call is failing over. If it is a stream and the server is at `maxStreams`, the caller prefers `away` to an error. */
  readonly mayMove?: boolean | undefined;
  /** A step makes the call, although `key` is not the step's. */
  readonly hasParent?: boolean | undefined;
  /** How many finished keys the state is to remember, if that is more than the default. */
  readonly rememberedKeys?: number | undefined;
  /** Defined in a named session. */
  readonly named?: NamedHead | undefined;
}

/**
 * How a page confirms its journal.
 *
 * - `returning`: at the same relay, so the run continues.
 * - `balanced`: the same, but while no step is running, it may make the call again elsewhere.
 * - `roaming`: by making the call again.
 */
export type PageRouting = 'returning' | 'balanced' | 'roaming';

/** Brings a session to this server, under a number that is never used again. Carries its cookie, unless it is new. */
export interface Open {
  readonly type: 'open';
  readonly session: number;
  /** The cookie is from a token, and so may have expired. */
  readonly token?: boolean | undefined;
  readonly maxAgeMs?: number | undefined;
  /** The name of its history, if the caller knows one. */
  readonly history?: string | undefined;
  /** The caller wants only what differs from the whole cookie that it brings, whatever its `hello` has said. */
  readonly joins?: boolean | undefined;
  /** The id of a named session, to which its cookies are bound. */
  readonly name?: string | undefined;
}

/** What a caller sends. */
export type CallRequest =
  | Hello
  | CallHead
  | Open
  /** Credit for a stream: the application has taken this many items. */
  | { readonly type: 'take'; readonly id: number; readonly taken: number }
  /** The caller no longer wants the call. The reply to the call tells whether this came in time. */
  | {
      readonly type: 'cancel';
      readonly id: number;
      readonly departure?: Departure | undefined;
      /** The caller's time limit has expired, which the server may not have known. */
      readonly timedOut?: boolean | undefined;
      /** Other calls wait for a cancelled call with steps, so it ends without the outcomes of its running steps. */
      readonly now?: boolean | undefined;
    }
  /** Carries the next segment of a journal that the server has asked for. */
  | { readonly type: 'segment'; readonly id: number }
  /** The caller holds this many segments of the call's journal. It also follows the last `segment`. */
  | {
      readonly type: 'held';
      readonly id: number;
      readonly segments: number;
      readonly read?: number | undefined;
    }
  /** The caller holds the state that a `progress` with `commit` has named. */
  | { readonly type: 'ack'; readonly id: number }
  /** Carries the next part of an upload, or says that there are no more. */
  | { readonly type: 'part' | 'end'; readonly id: number }
  /** The server may forget these sessions. */
  | { readonly type: 'release'; readonly sessions: readonly number[] };

/** The answer to a `hello` that names a version. It comes again when the keys change. */
export interface Welcome {
  readonly type: 'welcome';
  /** The newest that both speak. */
  readonly version: number;
  readonly methods: readonly string[];
  /** Fingerprints of the keys that open cookies. The first one seals. */
  readonly keys: readonly string[];
  /** The service has a method 'save' that clients may not call. */
  readonly hidesSave?: boolean | undefined;
  /** The service has a method that must not run twice. */
  readonly hasOnce?: boolean | undefined;
  /** The service has the option `owner`, so it uses a call's `ownerKey`. */
  readonly hasOwners?: boolean | undefined;
  /** Always true. A client of 1.0.0 brings no named session to a server without it. */
  readonly hasNames?: boolean | undefined;
  /** A replay gets the data of the call's first caller. Always true, except at a server of 1.0.0. */
  readonly keepsCallers?: boolean | undefined;
  /** The server's label `host`, for error messages. */
  readonly hostName?: string | undefined;
  /** Whether a client may compare this server with others, and overrule the policy. */
  readonly compare?: boolean | undefined;
}

/** What a server says of a call. It counts when the caller holds the state with that number. */
export interface Answer extends AnswerDetails {
  /** `result` and `error` end the call. `stream` says that it is one, if no `item` has said so yet. */
  readonly type: 'result' | 'error' | 'stream' | 'item' | 'progress' | 'journal';
  readonly id: number;
  readonly state: number;
}

/** What a running call is waiting for. It is valid until the next status, or until the server is lost. */
export interface CallStatus {
  /** An explanation for the client to add to a timeout error. */
  readonly text?: string | undefined;
  /** The server limits the current wait itself. The default timeout does not fire meanwhile, and then starts again. */
  readonly holdsTimeout: boolean;
  /** Unlike the rest, this stays valid when the server is lost. It is sent before the client is asked to confirm the step. */
  readonly steps?: StepStatus | undefined;
}

export type CancelRequest = Extract<CallRequest, { type: 'cancel' }>;

/**
 * What a Stop would meet.
 *
 * - `running`: a step of a stream may have started, so the stream cannot end cleanly.
 * - `uninterrupted`: a group of steps has begun, which must run to its end.
 */
export type StepStatus = 'running' | 'uninterrupted';

export interface AnswerDetails {
  /** In `progress`. */
  readonly status?: CallStatus | undefined;
  /** The handler goes on when the application asks for the next item. Says whether it has changed the state so far. */
  readonly paced?: 'unchanged' | 'changed' | undefined;
  /** At the end of a call with a `key`: it has changed a state, or used its key. */
  readonly effect?: boolean | undefined;
  /** The result is a string, and travels as it is, without JSON. */
  readonly isText?: boolean | undefined;
  /** The result is in the packed form. */
  readonly isPacked?: boolean | undefined;
  /** The new name of the session's history. */
  readonly history?: string | undefined;
  /** The server has seen the cancellation of a stream with a `key`, and the history has what it has done so far. */
  readonly cancelled?: boolean | undefined;
  /** What the next server needs to know if the call runs again. Only servers read it. */
  readonly resume?: string | undefined;
  /** The handler waits for `ack`, which says that the client holds the defaults of a new state. */
  readonly commit?: 'defaults' | undefined;
  /** In `journal`, which may carry a segment: the caller begins an empty journal, or sends the one that it holds. */
  readonly opens?: 'new' | 'held' | undefined;
  /** With `opens`: the journal belongs to the session's state. */
  readonly ofState?: boolean | undefined;
  /** With a new journal in a named session: a MAC of the call's method and input under each state key, the current one first. */
  readonly fingerprints?: readonly string[] | undefined;
  /** In `journal`: the handler waits for `held`, and for `take` with this many items. */
  readonly awaits?: number | undefined;
  /** With `awaits`: `held` has to cover all segments so far. */
  readonly awaitsAll?: boolean | undefined;
  /** With `awaitsAll`, for a page: no step or source runs until more than this many segments are confirmed, so the call can move. */
  readonly idleAt?: number | undefined;
  /** In `journal`, for a roaming page: a step waits for the running ones to end. A confirmation would let it start now. */
  readonly delayed?: boolean | undefined;
  /** In `progress`, just before the end of a call in a named session. The value is the sealed answer, if there is one. */
  readonly verdict?: Verdict | undefined;
  /** With `verdict`: the finished keys that have left the state, for the holder to store. */
  readonly movedKeys?: readonly string[] | undefined;
  /** At the end of a call: its journal is of no further use. */
  readonly finished?: boolean | undefined;
}

/** The reason of `away` for a stream with `mayMove`. */
export const noStreamRoom = 'max-streams';

/** Sends a session, or a call without one, to another server. Of its open calls, only `begun` have run here. */
export interface Away {
  readonly type: 'away';
  readonly id: number;
  /** 'moved', 'overloaded', 'max-streams', 'no-state', or why the cookie was refused. */
  readonly reason: string;
  readonly begun: readonly number[];
  /** The identifier of a server that has fewer sessions. */
  readonly to?: number | undefined;
}

/** What a server sends. */
export type CallReply =
  | Welcome
  | Answer
  | Away
  /** Calls are running, or waiting for others to end. */
  | { readonly type: 'working' }
  /** The server takes no further sessions, and no calls without one. */
  | { readonly type: 'leaving' }
  /** Carries a cookie that did not come with an answer. */
  | { readonly type: 'cookie'; readonly session: number }
  /** Credit for an upload: the handler has taken this many parts. */
  | { readonly type: 'pull'; readonly id: number; readonly taken: number };

/** A received message. */
export interface Received<Head> {
  readonly head: Head;
  readonly value: unknown;
  /** The value as it came. */
  readonly encoded: EncodedValue;
  readonly cookie: Uint8Array | undefined;
}

type Fields = Readonly<Record<string, unknown>>;
type Test = (value: unknown) => boolean;

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;
const isText: Test = (value) => typeof value === 'string';
/** A server keeps the name for as long as the connection lasts. */
const isClientName: Test = (value) => typeof value === 'string' && value.length <= 1_024;
const isFlag: Test = (value) => typeof value === 'boolean';
const isMeta: Test = (value) => isRecord(value) && Object.values(value).every(isText);
const isList = (value: unknown, each: Test): boolean => Array.isArray(value) && value.every(each);
const isMaybe = (value: unknown, test: Test): boolean => value === undefined || test(value);
const isDeparture: Test = (value) => isRecord(value) && isCount(value['items']);
const isNamedHead: Test = (value) =>
  isRecord(value) && isText(value['call']) && isMaybe(value['otherKeyEntry'], isText);
const isStatus: Test = (value) =>
  isRecord(value) && isMaybe(value['text'], isText) && isFlag(value['holdsTimeout']);

function isRequest(head: Fields): head is Fields & CallRequest {
  const { type, id, session } = head;
  switch (type) {
    case 'call':
      return isCall(head);
    case 'hello': {
      const { workingMs, version = 1 } = head;
      return isClientName(session) && [workingMs, version].every(isCount);
    }
    case 'open':
      return (
        isCount(session) &&
        isMaybe(head['maxAgeMs'], isCount) &&
        isMaybe(head['history'], isHistoryName) &&
        isMaybe(head['name'], isText)
      );
    case 'take':
      return isCount(id) && isCount(head['taken']);
    case 'cancel':
      return isCount(id) && isMaybe(head['departure'], isDeparture);
    case 'held':
      return isCount(id) && isCount(head['segments']) && isMaybe(head['read'], isCount);
    case 'release':
      return isList(head['sessions'], isCount);
    default:
      return (type === 'segment' || type === 'ack' || type === 'part' || type === 'end') && isCount(id);
  }
}

function isCall(head: Fields): boolean {
  const { id, attempt, received, taken, session = 0, repeats = 0, at = 0, left = 0 } = head;
  const { method, checksum = '', key = '', upload = '', resume = '', ownerKey = '', meta } = head;
  return (
    [id, attempt, received, taken, session, repeats, at, left].every(isCount) &&
    [method, checksum, key, upload, resume, ownerKey].every(isText) &&
    isMaybe(meta, isMeta) &&
    isMaybe(head['named'], isNamedHead) &&
    isMaybe(head['rememberedKeys'], isCount) &&
    isMaybe(head['departure'], isDeparture)
  );
}

function isReply(head: Fields): head is Fields & CallReply {
  const { type, id } = head;
  switch (type) {
    case 'result':
    case 'error':
    case 'stream':
    case 'item':
    case 'progress':
    case 'journal':
      return (
        isCount(id) &&
        isCount(head['state']) &&
        isMaybe(head['history'], isHistoryName) &&
        isMaybe(head['resume'], isText) &&
        isList(head['fingerprints'] ?? [], isText) &&
        isList(head['movedKeys'] ?? [], isText) &&
        isMaybe(head['status'], isStatus)
      );
    case 'welcome': {
      const { version, methods, keys } = head;
      const isKnown = isCount(version) && version <= callVersion;
      return isKnown && isList(methods, isText) && isList(keys, isText) && isMaybe(head['hostName'], isText);
    }
    case 'away':
      return isCount(id) && isText(head['reason']) && isList(head['begun'], isCount);
    case 'cookie':
      return isCount(head['session']);
    case 'pull':
      return isCount(id) && isCount(head['taken']);
    default:
      return type === 'working' || type === 'leaving';
  }
}

/** @param cookie goes behind the value */
export function callMessage(
  head: CallRequest | CallReply,
  value?: EncodedValue,
  cookie?: Uint8Array,
): Message {
  return { payloadProtocolId: PayloadProtocol.unspecified, streamId: 0, data: encode(head, value, cookie) };
}

const noBytes = new Uint8Array(0);

function encode(head: CallRequest | CallReply, value: EncodedValue, cookie?: Uint8Array): Uint8Array {
  const json = JSON.stringify(head);
  if (cookie === undefined && typeof value !== 'object')
    return encodeUtf8(value === undefined ? json : `${json}\n${value}`);
  const open = json.slice(0, -1) + (cookie === undefined ? '' : `,"cookie":${cookie.length}`);
  if (typeof value !== 'object')
    return concatenate(encodeUtf8(`${open}}\n${value ?? ''}`), cookie ?? noBytes);
  const form = isBuffer(value) ? '"bytes":true,"buffer":true' : '"bytes":true';
  return concatenate(encodeUtf8(`${open},${form}}\n`), value, cookie ?? noBytes);
}

/** @returns undefined for anything but a request */
export function readRequest(message: Message): Received<CallRequest> | undefined {
  return read(message, isRequest, readShortRequest);
}

/** @returns undefined for anything but a reply */
export function readReply(message: Message): Received<CallReply> | undefined {
  return read(message, isReply, readShortReply);
}

const lineFeed = 0x0a; // JSON without indentation has none
/** A head up to this size is not worth measuring. */
const usualHeadBytes = 256;

/** Estimates the heap of a call's head. In JSON it can have any members; a short head has only its key. */
export function headHeapBytesOf({ data }: Message, { key = '' }: CallHead): number {
  if (isShortCall(data)) return 2 * key.length;
  const sizeBytes = data.indexOf(lineFeed) + 1 || data.length;
  return sizeBytes > usualHeadBytes ? measureJson(decodeUtf8(data, 0, sizeBytes)).heapBytes : 0;
}

function read<Head>(
  { data }: Message,
  isHead: (head: Fields) => head is Fields & Head,
  readShort: (data: Uint8Array) => Received<Head> | undefined,
): Received<Head> | undefined {
  try {
    const short = readShort(data);
    if (short !== undefined) return short;
    const start = data.indexOf(lineFeed) + 1 || data.length;
    const head: unknown = JSON.parse(decodeUtf8(data, 0, start));
    if (!isRecord(head) || !isHead(head)) return undefined;
    const { bytes, buffer, cookie: cookieBytes = 0 } = head;
    if (!isCount(cookieBytes) || start + cookieBytes > data.length) return undefined;
    const end = data.length - cookieBytes;
    const cookie = cookieBytes === 0 ? undefined : data.subarray(end);
    if (bytes === true) {
      const encoded = data.subarray(start, end);
      if (head['type'] === 'result' && head['isPacked'] === true)
        return { head, value: unpack(encoded), encoded, cookie };
      // A copy: what the application does with it must not reach a key or a checksum.
      return { head, value: buffer === true ? toBuffer(encoded) : new Uint8Array(encoded), encoded, cookie };
    }
    const encoded = start === end ? undefined : decodeUtf8(data, start, end);
    const value = encoded === undefined || head['isText'] === true ? encoded : decodeText(encoded);
    return { head, value, encoded, cookie };
  } catch {
    return undefined; // the readers report mistakes by throwing
  }
}

export function isRecord(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}
