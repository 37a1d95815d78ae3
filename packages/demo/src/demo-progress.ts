import type { PoolEvent } from '@rserpool/live-page/events';
import { causeText, eventText } from '@rserpool/live-page/view-json';
import type { Wording } from '@rserpool/live-page/wording';

/** A step of the demo itself, which happens to none of its components. */
export type DemoStep =
  | { readonly type: 'waiting'; readonly url: string }
  | { readonly type: 'visited' | 'ending' }
  /** A machine has tried to join, and has not proved the secret. */
  | { readonly type: 'refused'; readonly address: string; readonly reason: string };

export function stepSentence(step: DemoStep, wording: Wording = 'manual'): string {
  switch (step.type) {
    case 'waiting':
      return `the demo waits for a visitor at ${step.url}`;
    case 'visited':
      return 'somebody watches in a browser, and decides what happens';
    case 'ending':
      return {
        manual: 'the clients stop, and wait up to 10 s for answers to their pings; Ctrl+C skips the wait',
        rfc: 'the users stop, and wait for outstanding replies',
      }[wording];
    case 'refused':
      return `${step.address} was refused: ${step.reason}`;
  }
}

/** The fields of an event's line in `demo --json`, where the cause of a kill is always the text `why`. */
export function eventJson(who: string, event: PoolEvent): object {
  const text = `${who} ${eventText(event)}`;
  if (event.type !== 'kill') return { text, who, ...event };
  return { text, who, type: event.type, why: causeText(event) };
}
