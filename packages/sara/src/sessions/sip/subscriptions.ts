// How the subscriptions of a dialog begin and end (RFC 6665).
import type { Activity } from '../call-table.ts';
import { headerOf, trimmed } from '../text-message.ts';
import { maxDialogs } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import { expiresMs, parameterReader } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

/** Of a subscription that does not say how long it lasts. */
const defaultSubscriptionMs = 3_600_000;
/** The responses to a NOTIFY or a refresh that end its subscription (RFC 6665 sections 4.1.2.2 and 4.2.2). */
const endingStatuses = new Set([404, 405, 410, 416, 480, 481, 482, 483, 484, 485, 489, 501, 604]);
const maxPendingEvents = 8;
const idIn = parameterReader('id');

/**
 * Remembers the event of a SUBSCRIBE or NOTIFY for its responses, which name none. A rejection may come twice, so only a success forgets it.
 * @returns for a response, the event of its request, unless the other dispatcher has forwarded that
 */
export function trackEvent(activity: Activity, message: SipMessage): string | undefined {
  if (!isAboutSubscription(message) || message.toTag === '') return undefined;
  const { status, cseq, fromTag } = message;
  const request = `${cseq} ${fromTag}`;
  const { pendingEvents } = activity;
  const others = pendingEvents.filter((pending) => pending.request !== request).slice(-maxPendingEvents);
  if (status === undefined) {
    if (headerOf(message, 'Event') !== '')
      activity.pendingEvents = [...others, { request, event: eventOf(message) }];
  } else if (status >= 200 && status < 300) activity.pendingEvents = others;
  return pendingEvents.find((pending) => pending.request === request)?.event;
}

/** The dialog after a response that is no success. @param event see {@link trackEvent} */
export function afterRejection(dialog: Dialog, response: SipMessage, event: string | undefined): Dialog {
  if (!isAboutSubscription(response) || !endingStatuses.has(response.status ?? 0)) return dialog;
  const named = dialog.subscriptions.filter(([name]) => name !== '');
  if (event !== undefined) return { ...dialog, subscriptions: named.filter(([name]) => name !== event) };
  return response.status === 481 && named.length <= 1 ? { ...dialog, subscriptions: [] } : dialog;
}

/** A response names no event, so an accepted subscription has none until its first NOTIFY. */
export function afterSubscribe(dialog: Dialog, response: SipMessage): Dialog {
  if (response.method !== 'SUBSCRIBE' && response.method !== 'REFER') return dialog;
  const others = dialog.subscriptions.filter(([event]) => event !== '');
  return { ...dialog, subscriptions: [...others, ['', expiresMs(response, '') ?? 0]] };
}

/** RFC 6665 section 4.1.3. */
export function afterNotify(dialog: Dialog, notify: SipMessage): Dialog {
  const state = headerOf(notify, 'Subscription-State');
  const event = eventOf(notify);
  const isSame = ([name]: Dialog['subscriptions'][number]): boolean => name === event || name === '';
  const others = dialog.subscriptions.filter((known) => !isSame(known)).slice(1 - maxDialogs);
  if (/^terminated/i.test(state)) return { ...dialog, subscriptions: others };
  const grantedMs = dialog.subscriptions.findLast(isSame)?.[1] ?? 0;
  const lastsMs = expiresMs(notify, state) ?? Math.max(grantedMs, defaultSubscriptionMs);
  return { ...dialog, subscriptions: [...others, [event, lastsMs]] };
}

function eventOf(request: SipMessage): string {
  const field = headerOf(request, 'Event');
  return `${trimmed(field.split(';', 1)[0] ?? '')};${idIn(field) ?? ''}`;
}

function isAboutSubscription({ method }: SipMessage): boolean {
  return method === 'SUBSCRIBE' || method === 'NOTIFY';
}
