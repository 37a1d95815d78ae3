import { expect, test } from 'vitest';
import { longestMs, momentFromHash, momentToHash } from '../src/scene/action.ts';
import type { Action } from '../src/scene/action.ts';
import { viewOf } from '../src/scene/scene-view.ts';
import { Scene } from '../src/scene/scene.ts';
import { sentenceOf } from '../src/wording.ts';
import { stories } from '../src/page/stories.ts';

test('one failure after the other, and the users get whole pictures', () => {
  const scene = new Scene({ seed: 1, timeMs: 4_000, actions: [] });
  const actions: Action[] = [];
  for (const [index, { title, deeds }] of stories.entries()) {
    const now = deeds(viewOf(scene)).map((deed) => ({ ...deed, atMs: scene.nowMs }));
    expect(now, title).not.toEqual([]);
    actions.push(...now);
    scene.continueWith(actions);
    const changed = viewOf(scene).components.filter(({ name }) => now.some(({ who }) => who === name));
    // The last story starts everything.
    expect(new Set(changed.map(({ state }) => state === 'works')), title).toEqual(new Set([index === 4]));
    scene.advanceTo(scene.nowMs + 4_000);
  }
  expect(scene.totals.moved).toBeGreaterThan(0);
  expect(scene.totals.pictures).toBeGreaterThanOrEqual(4);
  expect(scene.totals.missingPoints).toBe(0);
});

test('killing the busiest server moves a part of a picture, whenever the visitor does it', () => {
  const scene = new Scene({ seed: 1, timeMs: 200, actions: [] });
  const actions: Action[] = [];
  const play = (title: string): string | undefined => {
    const deeds = stories.find((story) => story.title === title)?.deeds(viewOf(scene)) ?? [];
    actions.push(...deeds.map((deed) => ({ ...deed, atMs: scene.nowMs })));
    scene.continueWith(actions);
    return deeds[0]?.who;
  };
  /** Lets time pass, and checks that a kill would hit a tile at each moment. */
  const watch = (durationMs: number): void => {
    for (const endMs = scene.nowMs + durationMs; scene.nowMs < endMs;) {
      scene.advanceTo(scene.nowMs + 100);
      const tiles = [...scene.pictures.values()].flatMap((picture) => picture.tiles);
      const begun = tiles.filter(({ parts, picture }) => parts > 0 && picture.missingPoints > 0);
      expect(begun.length, `at ${scene.nowMs} ms`).toBeGreaterThan(0);
    }
  };
  watch(12_000);
  // Growing pauses put the kills at different phases of the pictures.
  for (let pauseMs = 500; pauseMs <= 3_000; pauseMs += 500) {
    const killedAtMs = scene.nowMs;
    const killed = play('Kill the busiest server');
    watch(3_000);
    const texts = scene.log.notes
      .filter(({ atMs }) => atMs > killedAtMs)
      .map(({ event }) => sentenceOf(event));
    expect(texts.join('\n'), `at ${killedAtMs} ms`).toMatch(new RegExp(`part \\d: ${killed} → `));
    play('Start everything');
    watch(pauseMs);
  }
  expect(scene.totals.missingPoints).toBe(0);
});

test("a hung client's tiles do not make their servers the busiest", () => {
  const scene = new Scene({ seed: 1, timeMs: 1_000, actions: [] });
  const midTile = (): number => viewOf(scene).components.filter(({ isMidTile }) => isMidTile).length;
  expect(midTile()).toBeGreaterThan(0);
  scene.continueWith(['Anna', 'Ben'].map((who) => ({ atMs: 1_000, verb: 'hang', who })));
  scene.advanceTo(1_100);
  expect(midTile()).toBe(0);
});

test('a healthy pool shows session notices, and no errors', () => {
  const { log } = new Scene({ seed: 1, timeMs: 500, actions: [] });
  const names = log.messages.map(({ details }) => details().type);
  expect(names).toContain('session-notice');
  expect(names).not.toContain('error');
});

test('a client goes on painting while the other is off, and both do after its start', () => {
  const actions: Action[] = [
    { atMs: 1_000, verb: 'kill', who: 'Anna' },
    { atMs: 8_000, verb: 'start', who: 'Anna' },
  ];
  const scene = new Scene({ seed: 1, timeMs: 7_900, actions });
  const numbers = (): unknown => ['Anna', 'Ben'].map((name) => scene.pictures.get(name)?.number);
  expect(numbers()).toEqual([1, 2]);
  scene.advanceTo(13_000);
  expect(numbers()).toEqual([2, 3]);
});

test('the same moment looks the same, whether it was reached in one step or in many', () => {
  const actions: Action[] = [
    { atMs: 2_500, verb: 'kill', who: 'A' },
    { atMs: 3_001, verb: 'hang', who: 'R2' },
    { atMs: 6_000, verb: 'start', who: 'A' },
  ];
  const direct = new Scene({ seed: 7, timeMs: 7_000, actions });
  const watched = new Scene({ seed: 7, timeMs: 0, actions });
  for (let timeMs = 0; timeMs <= 7_000; timeMs += 17) watched.advanceTo(timeMs);
  watched.advanceTo(7_000);
  const seen = ({ totals, log, pictures }: Scene): unknown => [
    totals,
    log.notes,
    log.messages.map(({ details, ...message }) => [message, details().content]),
    [...pictures.values()].map(({ tiles }) => tiles.map(({ picture }) => picture)),
  ];
  expect(seen(watched)).toEqual(seen(direct));
});

test('a server that a registrar counts names that registrar, also before its first keep-alive', () => {
  const scene = new Scene({ seed: 1, timeMs: 1_000, actions: [{ atMs: 1_000, verb: 'kill', who: 'R1' }] });
  for (let timeMs = 1_100; timeMs <= 2_000; timeMs += 100) {
    scene.advanceTo(timeMs);
    const { components } = viewOf(scene);
    for (const { name, activity } of components.filter(({ kind }) => kind === 'registrar')) {
      const counted = activity.type === 'watches' ? activity.watched : 0;
      expect(
        components.filter(({ home }) => home === name).length,
        `${name} at ${timeMs}`,
      ).toBeGreaterThanOrEqual(counted);
    }
  }
});

test('a link holds the moment, and what is wrong in one does no harm', () => {
  const moment = {
    seed: 3,
    timeMs: 12_500,
    actions: [
      { atMs: 3_250, verb: 'kill', who: 'A' } as const,
      { atMs: 9_000, verb: 'start', who: 'A' } as const,
    ],
  };
  const hash = momentToHash(moment);
  expect(hash).toBe('seed=3&at=12.5&do=kill-A-3.25,start-A-9');
  expect(momentFromHash(`#${hash}`)).toEqual(moment);
  expect(momentFromHash('')).toEqual({ seed: 1, timeMs: 0, actions: [] });
  expect(momentFromHash('#seed=x&at=-1&do=eat-A-1,kill-Z-1,kill-A-x,kill')).toEqual(momentFromHash(''));
  expect(momentFromHash('#at=1e99').timeMs).toBe(longestMs);
});
