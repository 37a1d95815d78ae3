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

/** The application is told that the call is unfinished. It may repeat the call, until it learns from `done` that this has succeeded. */
export function onUnfinished(
  { session }: CallTarget,
  handle: CallHandle | undefined,
  error: CallError,
): void {
  if (!(session instanceof NamedSession && handle instanceof NamedCall)) return;
  const { done } = error;
  const report = async (): Promise<boolean | undefined> => {
    if ((await done) === true) session.onReportedDone(handle);
    return done;
  };
  session.onReportedUnfinished(handle);
  Object.defineProperty(error, 'done', { get: report, configurable: true });
}

export function pendingOf(handle: CallHandle | undefined): PendingCall | undefined {
  if (handle instanceof PendingCall) return handle;
  return handle instanceof NamedCall ? handle.pending : undefined;
}

/** The session, if its state is in this client. */
export function tokenSessionOf({ session }: CallTarget): CallSession | undefined {
  return session instanceof NamedSession ? undefined : session;
}
