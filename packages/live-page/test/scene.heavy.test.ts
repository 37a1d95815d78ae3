import { expect, test } from 'vitest';
import { progressPercent } from '../src/pictures.ts';
import { linkFromHash } from '../src/scene/action.ts';
import type { Action } from '../src/scene/action.ts';
import { viewOf } from '../src/scene/scene-view.ts';
import { Scene } from '../src/scene/scene.ts';
import { sentenceOf } from '../src/sentences.ts';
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
    const texts = scene.log.notes.filter(({ atMs }) => atMs > killedAtMs).map(sentenceOf);
    expect(texts.join('\n'), `at ${killedAtMs} ms`).toMatch(
      new RegExp(`continued part \\d .* in place of ${killed}`),
    );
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

/** @param hash as in a link */
const sceneAt = (hash: string): Scene => new Scene(linkFromHash(hash).moment);
const boxOf = (scene: Scene, name: string) =>
  scene.view.components.find((component) => component.name === name);

test('a drained server starts again, without a note of a kill', () => {
  const scene = sceneAt('at=2&do=drain-A-1,start-A-2.5');
  expect(stories.at(-1)?.deeds(scene.view)).toEqual([{ verb: 'start', who: 'A' }]);
  scene.advanceTo(4_000);
  expect(boxOf(scene, 'A')?.home).toMatch(/^R\d$/);
  expect(scene.log.notes.map(sentenceOf).join()).not.toContain('killed');
});

test('a server is not watched by a registrar that is off, unplugged or hangs', () => {
  const { components } = sceneAt('at=1&do=kill-R1-1,unplug-R2-1,hang-R3-1').view;
  expect(components.slice(0, 3).map(({ activity }) => activity.type)).toEqual(['off', 'unplugged', 'hangs']);
  for (const { activity, home } of components.filter(({ kind }) => kind === 'element'))
    expect([activity, home]).toMatchObject([{ type: 'serves', home: undefined }, undefined]);
});

test('the rest of the picture of a killed client counts as lost', () => {
  const scene = sceneAt('at=1&do=kill-Anna-1');
  const missing = scene.pictures
    .get('Anna')
    ?.tiles.reduce((sum, { picture }) => sum + picture.missingPoints, 0);
  expect(missing).toBeGreaterThan(0);
  expect(scene.view.totals).toContainEqual({ of: 'lost-points', count: missing });
  expect(scene.log.notes.map(sentenceOf).at(-1)).toMatch(/^Anna lost picture 1 at \d+ %/);
});

test('while all servers are off the longest pause grows, and it stays when the same server returns', () => {
  const kills = Array.from('ABCDEF', (name) => `kill-${name}-1`).join();
  const scene = sceneAt(`at=6&do=${kills},start-A-6`);
  expect(scene.longestPauseMs).toBeGreaterThanOrEqual(5_000);
  expect(scene.log.notes.filter(({ event }) => event.type === 'last-server')).toMatchObject([{ who: 'F' }]);
  expect(boxOf(scene, 'Anna')?.activity).toEqual({ type: 'searches' });
  scene.advanceTo(14_000);
  expect(scene.log.notes.map(sentenceOf).join()).toMatch(
    /Server A continued [^,]* after a pause of \d{4,} ms/,
  );
  expect(scene.totals.missingPoints).toBe(0);
});

test('no session leaves the only server, which is busy but healthy', () => {
  const scene = sceneAt('at=5&do=kill-B-3,kill-C-3,kill-D-3,kill-E-3,kill-F-3');
  const { moved, pictures } = scene.totals;
  scene.advanceTo(40_000);
  expect(scene.log.notes.filter(({ event }) => event.type === 'part-moved' && event.from === 'A')).toEqual(
    [],
  );
  expect(scene.totals.moved).toBe(moved);
  expect(scene.totals.pictures).toBeGreaterThan(pictures);
});

test.each(['kill', 'unplug', 'hang'])(
  'after %s of a registrar, the log names the new one of each server',
  (verb) => {
    const scene = sceneAt(`at=2&do=${verb}-R1-3`);
    const orphans = scene.view.components.filter(({ home }) => home === 'R1');
    expect(orphans).not.toEqual([]);
    scene.advanceTo(12_000);
    for (const { name } of orphans)
      expect(
        scene.log.notes.map(sentenceOf).filter((text) => text.startsWith(`Server ${name} is now`)),
      ).toEqual([expect.stringMatching(`watched by ${boxOf(scene, name)?.home}, \\d+ ms after R1 stopped$`)]);
  },
);

test('a picture shows 100 % from the moment at which it counts as complete', () => {
  const scene = sceneAt('at=0');
  const picture = scene.pictures.get('Anna') ?? expect.fail('no picture');
  while (progressPercent(picture) < 100 && scene.totals.pictures === 0) scene.advanceTo(scene.nowMs + 5);
  expect([progressPercent(picture), scene.totals.pictures]).toEqual([100, 1]);
});
