import type { PoolEvent } from '@rserpool/live-page/events';
import { expect, test } from 'vitest';
import { type DemoStep, eventJson, stepSentence } from '../src/demo-progress.ts';

test.each<[step: DemoStep, text: string, json?: string]>([
  [{ type: 'waiting', url: 'http://127.0.0.1:1/' }, 'the demo waits for a visitor at http://127.0.0.1:1/'],
  [{ type: 'visited' }, 'somebody watches in a browser, and decides what happens'],
  [
    { type: 'ending' },
    'the clients stop, and wait up to 10 s for answers to their pings; Ctrl+C skips the wait',
    'the users stop, and wait for outstanding replies',
  ],
  [
    { type: 'refused', address: '10.0.0.2', reason: 'the keys differ' },
    '10.0.0.2 was refused: the keys differ',
  ],
])('the sentence of the step %j', (step, text, json = text) => {
  expect([stepSentence(step), stepSentence(step, 'rfc')]).toEqual([text, json]);
});

test.each<[string, PoolEvent, string]>([
  ['A', { type: 'kill' }, '{"text":"A killed (SIGKILL)","who":"A","type":"kill"}'],
  [
    'A',
    { type: 'kill', why: 'while it serves Ben' },
    '{"text":"A killed (SIGKILL), while it serves Ben","who":"A","type":"kill","why":"while it serves Ben"}',
  ],
  [
    'R1',
    { type: 'kill', watched: ['A', 'B'] },
    '{"text":"R1 killed (SIGKILL), the home of A, B","who":"R1","type":"kill","why":"the home of A, B"}',
  ],
  [
    'A',
    { type: 'removed', reason: 'expired' },
    '{"text":"A is no longer in the pool: expired","who":"A","type":"removed","reason":"expired"}',
  ],
])('the JSON of %s %j', (who, event, json) => {
  expect(JSON.stringify(eventJson(who, event))).toBe(json);
});
