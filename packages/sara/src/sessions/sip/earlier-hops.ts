import { callerOf } from '../call.ts';
import type { Call } from '../call.ts';
import { valuesOf } from './sip-fields.ts';
import { receivedIn, sentBy } from './via.ts';

/** A phone or proxy that has sent a request on its way to the dispatcher. */
interface EarlierHop {
  /** The host that it takes for its own. */
  readonly named: string;
  /** The host from which the next proxy got the request (RFC 3261 section 18.2.1). */
  readonly seenAt: string;
}

/** Those before the sender of a client's first request, the phone last. */
export function earlierHops(call: Call): readonly EarlierHop[] {
  if (callerOf(call) !== 'client') return [];
  return valuesOf({ headers: call.request }, 'Via')
    .slice(1)
    .map((via) => {
      // Phones on SCTP have a Via that the dispatcher does not read.
      const named = sentBy(via)?.host ?? '';
      return { named, seenAt: receivedIn(via)?.replaceAll(/[[\]]/g, '') ?? named };
    });
}
