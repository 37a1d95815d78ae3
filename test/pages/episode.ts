// One call, from its click through its interruptions to the verdict.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { interruptions } from './interruptions.ts';
import type { Episode } from './interruptions.ts';
import { judges } from './judge.ts';
import { rounds, wordsPerRound } from './outside.ts';
import type { Hold } from './outside.ts';
import type { User } from './user.ts';

const points = {
  add: ['hook'],
  checkOut: ['hook', 'quote', 'charge', 'charge', 'ship'],
  ask: ['hook', 'quote', 'word', 'word', 'word', 'word', 'tool', 'tool', 'charge'],
} as const;

function drawPlan(user: User, method: keyof typeof points) {
  const order: readonly Hold['what'][] = points[method];
  return Array.from({ length: user.pick([0, 1, 1, 1, 2, 2]) }, () => {
    const what = user.pick(order);
    const hold: Hold = {
      what,
      skips: user.below(what === 'word' ? rounds * wordsPerRound : what === 'tool' ? 2 : 1),
    };
    const [name, interrupt] = user.pick(
      Object.entries(interruptions).filter(([each]) => user.setting.only.test(each)),
    );
    // In a race the reply goes first, so that the interruption also strikes between the points.
    return {
      hold,
      name,
      interrupt,
      raceMs: user.pick([undefined, user.below(40)]),
      coin: user.below(2) === 0,
    };
  }).sort((a, b) => order.indexOf(a.hold.what) - order.indexOf(b.hold.what));
}

export async function play(user: User, method: keyof typeof points, input: string): Promise<void> {
  const { site, note } = user.setting;
  const { outside } = site;
  const [quotes, texts] = [outside.quotedCents.length, outside.texts.length];
  const plan = drawPlan(user, method);
  const episode: Episode = { user, clicks: [], errors: new Set(), repairs: [], isGivenUp: false };
  try {
    outside.hold = plan[0]?.hold;
    episode.clicks.push(await user.tab.press(method, input));
    for (const [index, { hold, name, interrupt, raceMs, coin }] of plan.entries()) {
      outside.hold = hold;
      await until(async () => hold.pid !== undefined || (await user.isIdle()));
      if (hold.pid === undefined || episode.isGivenUp) break;
      note(name, { at: hold.what, raceMs, coin });
      if (raceMs !== undefined) {
        hold.reply = 'right';
        await sleep(raceMs);
      }
      await interrupt(episode, hold, coin);
      outside.hold = plan[index + 1]?.hold;
      hold.reply ??= 'right';
    }
  } finally {
    for (const { hold } of plan) hold.reply ??= 'right';
    note('call', episode.clicks);
    await Promise.all(episode.repairs);
  }
  await until(() => user.isIdle());
  const last = await user.tab.pressAndWait('resume');
  assert.equal(last.end, 'done', `the call cannot be finished: ${last.message}`);
  episode.clicks.push(last);
  for (const { end = 'done', message } of episode.clicks)
    assert.ok(end === 'done' || episode.errors.has(end), `an error without a reason: ${end}, ${message}`);
  if (episode.isGivenUp) {
    assert.equal(last.result, 'nothing', 'a call outlives the logout');
    return;
  }

  const shown = await user.view();
  const evidence = {
    user: user.name,
    input,
    clicks: episode.clicks.filter(({ result }) => result !== 'nothing'),
    effects: user.takeEffects(),
    quotedCents: outside.quotedCents.slice(quotes),
    texts: outside.texts.slice(texts),
  };
  note('verdict', { effects: evidence.effects, turn: shown.turns[user.expected.view.turns.length] });
  user.expected.view = judges[method](user.expected.view, shown, evidence);
  if (method === 'ask' && plan.every(({ name }) => name === 'long silence'))
    assert.equal(evidence.texts.length, rounds, 'the model was restarted without a failure');
}
