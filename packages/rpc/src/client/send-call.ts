// Hands a try to the engine, in the way that its kind of session needs.
import { finishMethod, isHolderMethod, NamedCall, NamedSession, PendingCall } from '@rserpool/rpc-engine';
import type { CallHandle, CallObserver, CallOrder, CallSession } from '@rserpool/rpc-engine';
import type { CallError } from '../calls/call-error.ts';
import type { CallRequest, CallTarget } from './call-request.ts';

/** @param earlier the try before this one */
export function sendCall(
  { target, resumes }: CallRequest,
  order: CallOrder,
  observer: CallObserver,
  earlier: CallHandle | undefined,
): CallHandle {
  const { session, pool } = target;
  if (!(session instanceof NamedSession))
    return (session ?? pool.client).call(order, observer, pendingOf(earlier));
  const isUpkeep = order.isSave === true || isHolderMethod(order.method) || order.method === finishMethod;
  if (isUpkeep) return session.upkeep(order, observer);
  return session.call(
    order,
    observer,
    earlier instanceof NamedCall ? earlier.nextTry : { ...session.firstTry(order), ...resumes },
  );
}

/** The application is told that the call is unfinished, and may repeat it. */
export function onUnfinished(
  { session }: CallTarget,
  handle: CallHandle | undefined,
  error: CallError,
): void {
  if (!(session instanceof NamedSession && handle instanceof NamedCall)) return;
  session.onReportedUnfinished(handle);
  // Without a key, the same call counts as its repeat. A caller that knew it as done would mean a new one.
  if (handle.order.key === undefined)
    Object.defineProperty(error, 'done', {
      value: error.done.then((isDone) => (isDone ? undefined : isDone)),
    });
}

/** A hook's retry has got the result of this earlier try, which had gone on without its caller. */
export function onResultTaken({ session }: CallTarget, handle: CallHandle | undefined): void {
  if (session instanceof NamedSession && handle instanceof NamedCall) session.onReportedDone(handle);
}

export function pendingOf(handle: CallHandle | undefined): PendingCall | undefined {
  if (handle instanceof PendingCall) return handle;
  return handle instanceof NamedCall ? handle.pending : undefined;
}

/** The session, if its state is in this client. */
export function tokenSessionOf({ session }: CallTarget): CallSession | undefined {
  return session instanceof NamedSession ? undefined : session;
}
