import type { SessionEngineOptions, SessionPosition } from '@rserpool/pool-engine';
import { sendOptionNames } from '../messages/application-message.ts';
import type { ApplicationMessage, SendOptions } from '../messages/application-message.ts';
import type { DeriveState } from '../messages/state-parts.ts';
import {
  abortSignal,
  callback,
  check,
  flag,
  integer,
  milliseconds,
  misplacedOption,
  number,
  optionSet,
  uint32,
} from '../options/check-options.ts';
import type { Checks, OrUndefined } from '../options/check-options.ts';
import { maxPositionLength } from './session-token.ts';
import { sourceCheck } from './token-source.ts';
import type { SessionSource } from './token-source.ts';

/** How a session behaves; every time in milliseconds. */
export interface SessionOptions extends OrUndefined<
  Pick<
    SessionEngineOptions,
    | 'connectTimeoutMs'
    | 'deadlineMs'
    | 'silenceTimeoutMs'
    | 'retryDelayMs'
    | 'avoidFailedElementMs'
    | 'maxQueuedMessages'
    | 'maxQueuedBytes'
    | 'resend'
    | 'maxDeliveryAttempts'
  >
> {
  /**
   * Keeps each message until a server has committed it, and resends it after a failover. So the session's state includes every message once,
   * in order, or `close()` lists it as undelivered. The pool's servers need `commits: true`. False is the session of RFC 5352, for
   * RSPLIB's services and for several SCTP streams; a failover can then lose or repeat messages. Default: true.
   */
  readonly commits?: boolean | undefined;
  /**
   * With `commits`: if `send`, `close` or the withdrawal of a request waits this long without a commit, the server counts as failed. Set it above the time of your
   * slowest batch. `close` also waits this long for a server. Default: 30,000.
   */
  readonly commitTimeoutMs?: number | undefined;
  /**
   * With `commits`: continues the session of this token, from `session.save()`. The servers need the option `resumable`. The session opens
   * only when one of them has accepted its state. Opening fails with `state-refused`: at once if the token is empty, damaged, or of another
   * pool or `source`, and after `timeoutMs` if servers refuse its state. A token with a position needs the option `source`.
   * Default: a new session.
   */
  readonly from?: string | undefined;
  /**
   * With `commits`: binds the session's tokens to what it sends, such as a hash of the file. `from` then accepts only a token that was saved
   * with the same `source`, so that a position is never applied to another file. For a file that grows, pass a function that gets a
   * position, and returns a hash of the part before it; `save` and `from` call it. `false` checks nothing: pass it if the positions fit
   * any input, or to continue a token that was saved without a source. Default: none, so `save` and `from` fail with `invalid-argument` for a
   * token with a position.
   */
  readonly source?: SessionSource | undefined;
  /**
   * Opening the session fails if no server is connected after this time. Default: `deadlineMs` if that is set, no limit if `signal` is set,
   * and else 5,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * If the pool is unknown, waits up to `timeoutMs` for its first server. Set it for clients that may start before their servers. Default:
   * true if `deadlineMs` or `signal` is set; otherwise an unknown pool is an error at once.
   */
  readonly waitForPool?: boolean | undefined;
  /**
   * For a state that the server saves in parts: gets each received message, and returns the new public part, or `undefined` to keep it. If
   * the function throws, the session ends with that error. A token of `save` continues after the last message that your loop has taken.
   * Default: none.
   */
  readonly deriveState?: DeriveState | undefined;
  /**
   * Emits 'disconnect' and 'failover' only after the loop has read the messages of the previous server. The failover itself does not wait.
   * Default: false, so that a 'disconnect' listener can send or close before the next server gets anything.
   */
  readonly orderFailoverEvents?: boolean | undefined;
  /** Gives up opening the session, or aborts the session once it is open; `close()` then reports the undelivered messages. Default: none. */
  readonly signal?: AbortSignal | undefined;
}

export const sessionChecks: Checks<SessionOptions> = {
  connectTimeoutMs: milliseconds,
  deadlineMs: milliseconds,
  silenceTimeoutMs: milliseconds,
  retryDelayMs: optionSet({ min: milliseconds, max: milliseconds }, ['min', 'max']),
  avoidFailedElementMs: milliseconds,
  maxQueuedMessages: number(1),
  maxQueuedBytes: number(1),
  resend: flag,
  commits: flag,
  from: check(
    'a string from session.save(), or undefined for a new session',
    (value) => typeof value === 'string',
  ),
  source: sourceCheck,
  commitTimeoutMs: number(1, ' of milliseconds'),
  maxDeliveryAttempts: number(1),
  timeoutMs: milliseconds,
  waitForPool: flag,
  deriveState: callback,
  orderFailoverEvents: flag,
  signal: abortSignal,
};

const noTokensText = "only a session with commits has tokens. Remove this option, or remove 'commits: false'";

/** @throws RSerPoolError invalid-argument for options that contradict the session's mode */
export function checkCommitOptions({ commits, commitTimeoutMs, from, resend, source }: SessionOptions): void {
  if (commits === false) {
    if (from !== undefined) throw misplacedOption('from', noTokensText);
    if (source !== undefined && source !== false) throw misplacedOption('source', noTokensText);
    if (commitTimeoutMs === undefined) return;
    throw misplacedOption(
      'commitTimeoutMs',
      "this option has no effect with 'commits: false'. Remove one of the two options",
    );
  }
  if (resend === false)
    throw misplacedOption(
      'resend',
      "a session with commits always resends its uncommitted messages. If the servers have no commits, add 'commits: false'. Otherwise remove 'resend: false'",
    );
}

/** Options of {@link Session.send}. */
export interface SessionSendOptions extends SendOptions {
  /**
   * With `commits`: where to continue in your own source once this message is committed, such as the next line number or offset. It is a
   * finite number, or a string of up to 4,096 characters. The commit makes it `session.position`; it is never sent. Give every message from
   * the source a position, since a resumed client would send the others again. To save a position in a token, the session needs the
   * option `source`. Default: the commit leaves the position as it is.
   */
  readonly position?: SessionPosition | undefined;
}

export const sessionSendOptionNames = [...sendOptionNames, 'position'];

export const positionText = `a finite number, or a string of up to ${maxPositionLength} characters`;

/** Options of {@link Session.request}. */
export interface RequestOptions extends OrUndefined<SessionSendOptions> {
  /**
   * The request fails if no reply has arrived after this time, which includes waiting for earlier messages. With `commits`, it can fail
   * sooner: when two requests in a row time out, the session also gives up those that have waited for half of their time. Default: 30,000,
   * which starts again whenever a message before the request is committed. A value that you set is a deadline, and does not start again.
   */
  readonly timeoutMs?: number | undefined;
  /** Gives up the request. As after a timeout, the session then moves to another server. Default: none. */
  readonly signal?: AbortSignal | undefined;
}

/** As with `send`, a received message may stand in for the options. */
export const requestChecks: Checks<RequestOptions & Partial<Pick<ApplicationMessage, 'data' | 'text'>>> = {
  timeoutMs: milliseconds,
  signal: abortSignal,
  position: (value) => value, // checked when the message is copied
  payloadProtocolId: uint32,
  streamId: integer(0, 0xffff),
  data: () => undefined,
  text: () => undefined,
};
