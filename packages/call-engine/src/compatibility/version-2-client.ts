import type { CallHead } from '../call-messages.ts';
import type { ClientDialect } from '../server/dialect.ts';
import { numberedScheme } from '../server/key-scheme.ts';
import type { CallKeying, KeyScheme } from '../server/key-scheme.ts';

const numbered: KeyScheme = { ...numberedScheme, placing: 'when-repeated' };
const named: KeyScheme = { ...numbered, innerOrder: { inherited: 'kept', own: 'kept' } };

/** Also for a later client's call that a server of version 2 has begun, or whose token is from one. */
export function version2Keying({ key }: Pick<CallHead, 'key'>): CallKeying {
  return { name: key, scheme: key === undefined ? numbered : named };
}

/** Makes a client of version 2 look like a later one. It hears nothing of a call but its items and its end. */
export function version2Client(later: ClientDialect): ClientDialect {
  return {
    ...later,
    keepsProgress: false,
    keyingOf: version2Keying,
    takesAsText: () => false,
    send(reply, value, cookie) {
      if (reply.type === 'welcome') return later.send({ ...reply, hidesSave: undefined }, value, cookie);
      if (!('state' in reply)) return later.send(reply, value, cookie);
      const { type, id, state, paced } = reply;
      return type === 'progress' || later.send({ type, id, state, paced }, value, cookie);
    },
  };
}
