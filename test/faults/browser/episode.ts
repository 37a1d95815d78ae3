// One call, from its click through its interruptions to the verdict.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { interruptions } from './interruptions.ts';
import type { Episode } from './interruptions.ts';
import { judges } from './judge.ts';
import { rounds, wordsPerRound } from './outside.ts';
import type { Hold } from './outside.ts';
import { hasMadeNoCall } from './tab.ts';
import type { Click } from './tab.ts';
import { platformErrors } from './traffic.ts';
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

type Plan = ReturnType<typeof drawPlan>;

function drawEpisode(user: User, method: string): Episode {
  const style = user.pick(['repeat', 'resume', 'resume twice']);
  return {
    user,
    method,
    button: style === 'repeat' ? 'repeat' : 'resume',
    resumesTwice: style === 'resume twice',
    platformError: user.pick(platformErrors),
    clicks: [],
    pairs: [],
    errors: new Set(),
    repairs: [],
    isGivenUp: false,
  };
}

/** Beside its interruptions, every third call meets a few error responses in a row: fewer than the client retries. */
function drawInjection({ user, method, platformError: error }: Episode) {
  if (user.below(3) > 0 || !user.setting.only.test('brief platform error')) return undefined;
  return { method, error, skips: user.below(method === 'add' ? 2 : 6), count: 1 + user.below(3) };
}

async function clickAndInterrupt(episode: Episode, plan: Plan, input: string): Promise<void> {
  const { user, method } = episode;
  const { outside, note } = user.setting;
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
}

function checkErrors({ user, clicks, pairs, errors }: Episode): void {
  const allowed = new Set(['done', ...errors, ...user.setting.traffic.terminalCodes]);
  const losers = pairs.map((pair) => pair.find(({ end }) => end === 'state-conflict'));
  const hasReason = (click: Click): boolean =>
    allowed.has(click.end ?? 'done') || losers.includes(click) || isUnfinishedStop(click);
  for (const click of clicks)
    assert.ok(hasReason(click), `an error without a reason: ${click.end}, ${click.message}`);
}

function isUnfinishedStop({ isStopped, end, unfinished }: Click): boolean {
  return isStopped === true && end === 'aborted' && unfinished === true;
}

/** Does what a page does when it loads. If that finds a stopped call, the user asks for its rest. @returns the last click */
async function finish({ user, button, clicks, effectsAtStop, isGivenUp }: Episode): Promise<Click> {
  const { outside, note } = user.setting;
  const wasStopped = clicks.some(({ isStopped }) => isStopped);
  const onLoad = await user.tab.pressAndWait(button);
  if (onLoad.result !== 'stopped') {
    if (!isGivenUp) assert.ok(!clicks.some(isUnfinishedStop), 'a stopped call is not shown');
    return onLoad;
  }
  note('stopped and unfinished');
  assert.ok(wasStopped, 'a Stop that nobody has pressed');
  assert.deepEqual(await user.view(), user.expected.view, 'a stopped call has changed the session');
  if (effectsAtStop !== undefined)
    assert.equal(outside.effects.length, effectsAtStop, 'a step has started after Stop');
  return user.tab.pressAndWait('continueStopped', button);
}

/** Each failure that has hit this call may restart the model once. @param textPids the processes that have asked the model */
function checkRestarts({ setting }: User, textPids: readonly number[], clickMs: number): void {
  const { site, traffic, note } = setting;
  const hasFailed = (pid: number | undefined, startMs: number, endMs: number): boolean =>
    [...site.gateways, ...site.instances].some((instance) => instance.hasFailed(pid, startMs, endMs));
  const hits =
    traffic.countHits(hasFailed) + textPids.filter((pid) => hasFailed(pid, clickMs, Infinity)).length;
  const restarts = textPids.length - rounds;
  note(hits === 0 ? 'answer without a failure' : 'answer hit by a failure', { hits, restarts });
  assert.ok(restarts <= hits, 'the model was restarted without a failure');
}

/** Lasting freezes take turns. Two at once could stop all instances, and each would wait for the other's end. */
let lastingFreeze: Promise<unknown> = Promise.resolve();

export function play(user: User, method: keyof typeof points, input: string): Promise<void> {
  const plan = drawPlan(user, method);
  const start = () => playPlan(user, method, input, plan);
  if (!plan.some(({ name }) => name === 'lasting freeze')) return start();
  return (lastingFreeze = lastingFreeze.then(start, start));
}

async function playPlan(user: User, method: keyof typeof points, input: string, plan: Plan): Promise<void> {
  const { outside, traffic, note } = user.setting;
  const [quotes, texts, clickMs] = [outside.quotedCents.length, outside.texts.length, performance.now()];
  const episode = drawEpisode(user, method);
  const isUndisturbed = plan.every(({ name }) => name === 'long silence');
  traffic.exchanges = [];
  traffic.injection = drawInjection(episode);
  await clickAndInterrupt(episode, plan, input);
  await until(() => user.isIdle());
  traffic.injection = undefined;
  if (traffic.exchanges.some(({ injected }) => injected)) {
    const { status, retryAfterSeconds, when } = episode.platformError;
    note(`${status}${retryAfterSeconds ? ' with Retry-After' : ''} ${when} forwarding`);
  }
  if (isUndisturbed) traffic.checkRetryAfter();
  const last = await finish(episode);
  assert.equal(last.end, 'done', `the call cannot be finished: ${last.message}`);
  episode.clicks.push(last);
  checkErrors(episode);
  if (episode.isGivenUp) {
    assert.equal(last.result, 'nothing', 'a call outlives the logout');
    return;
  }

  const shown = await user.view();
  const evidence = {
    user: user.name,
    input,
    clicks: episode.clicks.filter((click) => !hasMadeNoCall(click)),
    effects: user.takeEffects(),
    quotedCents: outside.quotedCents.slice(quotes),
    texts: outside.texts.slice(texts),
  };
  note('verdict', { effects: evidence.effects, turn: shown.turns[user.expected.view.turns.length] });
  user.expected.view = judges[method](user.expected.view, shown, evidence);
  if (method === 'ask' && isUndisturbed) checkRestarts(user, outside.textPids.slice(texts), clickMs);
}
