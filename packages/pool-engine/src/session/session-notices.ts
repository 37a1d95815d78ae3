import type {
  AsapError,
  AsapMessage,
  MessageTransport,
  PoolHandle,
  SessionFailure,
  SessionHello,
  SessionNotice,
  SessionWelcome,
} from '@rserpool/wire';
import { CauseCode, causeOfNotice, failureOfCause, noticeOfCause, poolHandleText } from '@rserpool/wire';
import type { Host } from '../port/host.ts';

/** The ASAP message that carries a notice. */
export function noticeMessage(notice: SessionNotice): AsapMessage {
  return { type: 'error', causes: [causeOfNotice(notice)] };
}

/** @param recommended the elements of the last business card, which may be of another pool */
export function helloFor(
  poolHandle: PoolHandle,
  elementId: number,
  recommended: readonly number[],
): SessionHello {
  const recommendedId = recommended.includes(elementId) ? elementId : 0;
  return { type: 'hello', poolHandle, elementId: recommendedId, wantsReceipts: true };
}

export function noticesOf({ causes }: AsapError): SessionNotice[] {
  return causes.flatMap((cause) => noticeOfCause(cause) ?? []);
}

/** A Failure is the second cause, after a final Receipt. */
export function failureOf({ causes: [, cause] }: AsapError): SessionFailure | undefined {
  return cause && failureOfCause(cause);
}

/** Whether an element says "reject and try another". */
export function isRejection({ causes }: AsapError): boolean {
  return causes.some(
    ({ code }) => code === CauseCode.lackOfResources || code === CauseCode.securityRejection,
  );
}

/** Whether an element that was sent a cookie rejects the session because of that. */
export function isStateRefusal({ causes }: AsapError): boolean {
  return causes.some(({ code }) => code === CauseCode.securityRejection);
}

/** Whether a user has reached an element that it wants, and not one of another pool that has taken over the address. */
export function isWantedElement(hello: SessionHello, welcome: SessionWelcome): boolean {
  const isRecommended = hello.elementId !== 0 && hello.elementId === welcome.elementId;
  return hello.poolHandle === welcome.poolHandle || isRecommended;
}

export function logWrongPool(
  host: Host,
  wanted: PoolHandle,
  elementId: number,
  welcome: SessionWelcome,
): void {
  const text = `the address of a server of pool '${poolHandleText(wanted)}' now belongs to one of '${poolHandleText(welcome.poolHandle)}'; trying another server`;
  host.log('warn', 'server of another pool', { text, elementId });
}

export function logWrongClient(host: Host, hello: SessionHello, peer: MessageTransport): void {
  const text = `a client of pool '${poolHandleText(hello.poolHandle)}' was rejected; a server of that pool probably had this address before`;
  host.log('warn', 'client of another pool', { text, peer });
}
