import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Protocol } from '../sessions/protocol.ts';
import type { Partnership } from './partnership.ts';

const lookAgainMs = 20;
/** A successor has opened its ports by then, or has given up. */
const successorLimitMs = 3_000;

/**
 * Waits until the partner serves, with all sessions. Until it is ready for that, this one serves on.
 * @param limitMs for a partner whose copy does not grow, and for calls that ring on connections
 * @returns false if sessions are lost when this dispatcher ends now
 */
export async function untilHandedOver(
  partnership: Partnership,
  protocol: Protocol,
  limitMs: number,
): Promise<boolean> {
  const { host } = protocol;
  const ringingEndMs = host.nowMs() + limitMs;
  const tell = onceEach((text) => host.log('info', text));
  let endMs = ringingEndMs;
  let lastCopied = 0;
  let hasTried = false;
  do {
    await nextTurn(); // what waits to be sent has left
    if (isReplaced(partnership) && partnership.replication.isInStep) return true;
    if (!partnership.isActive() && partnership.isSplit) return true; // its copy is outdated
    const isReady = partnership.isActive() && partnership.isStandbyReady;
    const { copied } = partnership.replication;
    if (partnership.isActive() && !hasTried && (isReady || copied > lastCopied)) {
      if (host.nowMs() > ringingEndMs && !isReady) tell('serves on, since the standby is still copying');
      endMs = host.nowMs() + limitMs;
    }
    lastCopied = copied; // after a stall, the copy begins again
    if (isReady && host.nowMs() < ringingEndMs && protocol.ringingOnConnections().length > 0)
      tell('serves on while calls ring on TCP or TLS connections');
    else if (isReady) {
      await endRinging(protocol);
      const hasStopped = partnership.handOver('this dispatcher ends', { isEnding: true });
      if (hasStopped && !hasTried) endMs = Math.max(endMs, host.nowMs() + successorLimitMs);
      hasTried ||= hasStopped;
    } else if (!protocol.hasSessionsToHandOver) return true;
    await sleep(lookAgainMs);
  } while (host.nowMs() < endMs);
  await endRinging(protocol);
  return isReplaced(partnership); // a standby that ends takes nothing away
}

/** Call this after a handover. Clients connect again at once, so their connections should last until then. */
export async function untilSuccessorListens(partnership: Partnership): Promise<void> {
  const startMs = performance.now();
  for (;;) {
    await sleep(lookAgainMs);
    const { isPartnerListening, role } = partnership;
    if (isPartnerListening || role === 'active' || performance.now() - startMs >= successorLimitMs) return;
  }
}

function isReplaced(partnership: Partnership): boolean {
  return !partnership.isActive() && partnership.partner.state === 'active' && partnership.isPartnerListening;
}

/** Nobody could answer these calls once their connections have ended. */
async function endRinging(protocol: Protocol): Promise<void> {
  const ringing = protocol.host.isActive() ? protocol.ringingOnConnections() : [];
  if (ringing.length === 0) return;
  protocol.host.log('warn', 'ends calls that still ring on TCP or TLS connections', {
    calls: ringing.length,
  });
  for (const call of ringing) protocol.endRinging?.(call);
  await nextTurn(); // both sides have been told
}

function onceEach(tell: (text: string) => void): (text: string) => void {
  const told = new Set<string>();
  return (text) => {
    if (!told.has(text)) tell(text);
    told.add(text);
  };
}
