// The clients of both versions of the format, as a world drives them.
import { encodeValue } from '@rserpool/call-engine';
import type { CallClient, CallMeta, CallOutcome } from '@rserpool/call-engine';
import type { FailoverReason } from '@rserpool/core';
import type { UserProcess } from '@rserpool/world';
import { Version1Caller } from './version-1-caller.ts';

export const timeouts = { silenceTimeoutMs: 1_500, connectTimeoutMs: 800 };

interface Observer {
  onItem(value: unknown): void;
  onLost(reason?: FailoverReason): void;
  onEnd(outcome: CallOutcome): void;
}

export interface CallingSide {
  call(
    method: string,
    input: number,
    meta: CallMeta,
    observer: Observer,
  ): { giveCredit(taken: number): void; cancel(): void };
  /** Leaves its server without a reason. */
  failover(): void;
}

export function currentSide(client: CallClient, hasState: boolean): CallingSide {
  const session = hasState ? client.session() : undefined;
  return {
    call: (method, input, meta, observer) =>
      (session ?? client).call({ method, input: encodeValue(input), meta }, observer),
    failover: () => session?.home?.abort('requested'),
  };
}

export function version1Side(user: UserProcess, pool: string, hasState: boolean): CallingSide {
  const caller = new Version1Caller({
    host: user.host,
    hasState,
    silenceTimeoutMs: timeouts.silenceTimeoutMs,
  });
  const options = { ...timeouts, avoidFailedElementMs: 2_000, retryDelayMs: { min: 100, max: 1_000 } };
  const session = user.newSession(pool, options, caller);
  caller.start(session);
  return {
    call(method, input, meta, observer) {
      const id = caller.call(method, input, observer, meta);
      return { giveCredit: () => caller.taken(id), cancel: () => caller.withdraw(id) };
    },
    failover: () => session.failover(),
  };
}
