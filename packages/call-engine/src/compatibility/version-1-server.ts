import { callMessage } from '../call-messages.ts';
import { canonicalForm } from '../values.ts';
import type { ServerDialect } from '../client/dialect.ts';
import { withEffect } from './version-2-server.ts';

/** Makes a server of version 1 look like a later one. It knows no numbers of sessions, since its connection is the session. It takes only JSON. */
export const version1Server: ServerDialect = {
  version: 1,
  welcome: undefined,
  keyOrder: 'kept',
  movesHistory: false,
  write(request, value) {
    if (request.type === 'open' || request.type === 'release') return undefined;
    if (request.type !== 'call') return callMessage(request);
    return callMessage({ ...request, session: undefined }, canonicalForm(value));
  },
  read: withEffect,
};
