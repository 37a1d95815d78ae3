import { expect, test } from 'vitest';
import { linkFromHash, longestMs, type Moment, momentToHash } from '../src/scene/action.ts';

const beginning: Moment = { seed: 1, timeMs: 0, actions: [] };

test('a link holds the moment', () => {
  const moment: Moment = {
    seed: 3,
    timeMs: 12_500,
    actions: [
      { atMs: 3_250, verb: 'kill', who: 'A' },
      { atMs: 9_000, verb: 'start', who: 'A' },
    ],
  };
  const hash = momentToHash(moment);
  expect(hash).toBe('seed=3&at=12.5&do=kill-A-3.25,start-A-9');
  expect(linkFromHash(`#${hash}`)).toEqual({ moment, ignored: [] });
  expect(linkFromHash('')).toEqual({ moment: beginning, ignored: [] });
  expect(linkFromHash('#at=3600').moment.timeMs).toBe(longestMs);
});

test.each([
  ...[
    'seed=1.5',
    'seed=x',
    'seed=-1',
    'seed=1e99',
    'seed=Infinity',
    'at=-1',
    'at=x',
    'at=99999999',
    'garbage',
    'sead=2',
  ],
  ...[
    'do=eat-A-1',
    'do=kill-Z-1',
    'do=kill-A-x',
    'do=kill',
    'do=kill-A-',
    'do=kill-A--1',
    'do=kill-A-Infinity',
  ],
])('%s is left out, and named', (part) => {
  expect(linkFromHash(`#${part}`)).toEqual({ moment: beginning, ignored: [part] });
});
