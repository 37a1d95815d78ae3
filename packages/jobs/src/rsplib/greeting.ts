import { NotReadyReason, scriptingMaxInfoBytes } from '@rserpool/wire';
import { formatVersion } from '../conversation.ts';
import type { Conversation } from '../conversation.ts';

/*
 * Elements speak first, before they know whether their user is one of ours or of RSPLIB. So they greet in RSPLIB's protocol, with a mark and a
 * version that only our users understand. "Not ready" sends users of RSPLIB away, while ours stay for a greeting in our own protocol.
 */

/** At the end of the information, which RSPLIB shows to people. */
const mark = ' (rserpool)';

/** @param state `signed`: a challenge follows. `claim`: the user has to ask for a slot. */
export function greet(
  conversation: Conversation<unknown>,
  state: 'ready' | 'signed' | 'claim',
  host: string,
): Promise<void> {
  const end = (state === 'signed' ? ': only signed jobs' : '') + mark;
  const info = host.slice(0, scriptingMaxInfoBytes - end.length) + end;
  if (state === 'ready') return conversation.sendRsplib({ type: 'ready', info }, formatVersion);
  const reason = state === 'claim' ? NotReadyReason.full : NotReadyReason.outOfResources;
  return conversation.sendRsplib({ type: 'not-ready', reason, info }, formatVersion);
}

/** @returns the host, or undefined if the greeting is from an element of RSPLIB */
export function ourHost(info: string): string | undefined {
  return info.endsWith(mark) ? info.slice(0, -mark.length) : undefined;
}
