import { otherSide } from '../call.ts';
import type { MediaAddresses, Side } from '../call.ts';
import type { SipMessage } from './sip-message.ts';

/** What a side says of a stream. */
export interface DescribedStream extends MediaAddresses {
  /** It is audio that the side will send and receive. A side on hold does not say so (RFC 3264 section 8.4). */
  readonly isTwoWayAudio?: boolean;
}

/** A side's streams, in the order of its SDP. */
export type Description = readonly DescribedStream[];

/** A re-INVITE or UPDATE without a final response. */
interface Exchange {
  readonly asker: Side;
  readonly cseq: number;
  /** Until it is answered. */
  readonly offer?: Description;
  /** What held before a provisional response answered it (RFC 6141 section 3). */
  readonly before?: Negotiation['agreed'];
}

/**
 * Offers and answers of a dialog (RFC 3264, RFC 6337). An offer holds only when it is answered: until then, the offerer listens at
 * the old address too (RFC 3264 section 8.3.1), and after a refusal, all is as before (RFC 3261 section 14.1).
 */
export interface Negotiation {
  /** Missing for a side that has not said anything. */
  readonly agreed: Readonly<Partial<Record<Side, Description>>>;
  readonly exchanges: readonly Exchange[];
  /** CSeq of each side's latest exchange, so that a late copy of an earlier one changes nothing. */
  readonly latest: Readonly<Partial<Record<Side, number>>>;
}

/** Each side may have an INVITE and an UPDATE under way. Older ones have timed out. */
const maxExchanges = 4;

/** Whether the SDP of a message is an offer or an answer, and not just a list of capabilities (RFC 6337 section 2). */
export function negotiates({ method, status = 0 }: SipMessage): boolean {
  return (
    status < 300 && (method === 'INVITE' || method === 'ACK' || method === 'UPDATE' || method === 'PRACK')
  );
}

/** After a request within the dialog. */
export function afterOffer(
  media: Negotiation,
  { method, cseq }: SipMessage,
  asker: Side,
  offer: Description | undefined,
): Negotiation {
  const latest = media.latest[asker] ?? -1;
  if (method === 'ACK' || method === 'PRACK') return cseq < latest ? media : withAgreed(media, asker, offer); // nobody can refuse these
  if (cseq <= latest || (method !== 'INVITE' && offer === undefined)) return media;
  const exchange = offer === undefined ? { asker, cseq } : { asker, cseq, offer };
  return {
    agreed: media.agreed,
    exchanges: [...media.exchanges, exchange].slice(-maxExchanges),
    latest: { ...media.latest, [asker]: cseq },
  };
}

/** After a response to a request within the dialog. */
export function afterAnswer(
  media: Negotiation,
  { method, cseq, status = 0 }: SipMessage,
  asker: Side,
  answer: Description | undefined,
): Negotiation {
  const exchange = media.exchanges.find((open) => open.asker === asker && open.cseq === cseq);
  if (exchange === undefined)
    return cseq > (media.latest[asker] ?? -1) ? withAgreed(media, otherSide(asker), answer) : media;
  if (method === 'CANCEL' || (status < 200 && answer === undefined)) return media;
  const exchanges = media.exchanges.filter((open) => open !== exchange);
  const before = exchange.before ?? media.agreed;
  if (status >= 300) return { ...media, exchanges, agreed: before };
  if (status < 200) exchanges.push({ asker, cseq, before });
  return withAgreed(withAgreed({ ...media, exchanges }, asker, exchange.offer), otherSide(asker), answer);
}

/** After a response to the first INVITE. Its 200 may repeat an answer that an UPDATE has replaced (RFC 6337 section 3.1.1). */
export function afterFirstAnswer(
  media: Negotiation,
  callee: Side,
  answer: Description | undefined,
): Negotiation {
  const isReplaced =
    (media.latest.client ?? media.latest.server) !== undefined && media.agreed[callee] !== undefined;
  return isReplaced ? media : withAgreed(media, callee, answer);
}

/** Where a side takes a stream. One that has had no address gets media as soon as it is offered (RFC 3264 section 5.1). */
export function announcedBy(
  { agreed, exchanges }: Negotiation,
  side: Side,
  index: number,
): MediaAddresses | undefined {
  const known = agreed[side]?.[index];
  if (known?.rtp !== undefined || agreed[side] === undefined) return known;
  return exchanges.findLast(({ asker }) => asker === side)?.offer?.[index] ?? {};
}

function withAgreed(media: Negotiation, side: Side, description: Description | undefined): Negotiation {
  return description === undefined ? media : { ...media, agreed: { ...media.agreed, [side]: description } };
}
