// main.ts [--from SEED] [--seeds N] [--users N] [--moves N] [--only PATTERN] [--plants]: lets seeded users visit the shop in Chromium (README.md).
import assert, { AssertionError } from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { lacks, missingLinux, missingProgram } from '@rserpool/testkit/needs';
import { RandomStream } from '@rserpool/virtual-network';
import { move } from './moves.ts';
import type { Plant } from './shop.ts';
import { routes, startSite } from './site.ts';
import { launchChromium, Tab } from './tab.ts';
import { User } from './user.ts';

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '12' },
    users: { type: 'string', default: '6' },
    moves: { type: 'string', default: '30' },
    only: { type: 'string', default: '' },
    plants: { type: 'boolean', default: false },
  },
});
if (lacks(missingProgram('chromium', 'nginx', 'openssl'), missingLinux('SIGSTOP'))) process.exit();

const verdicts: Record<Plant, RegExp> = {
  'own-key': /^wrong effects/,
  'shared-key': /^(wrong effects|one key for two things)/,
  'no-reset': /^a text that the model has not said/,
  'no-owner': /^another user's/,
  'cached-storage': /^(a wrong session|clicks at once collide|a call outlives the logout)/,
  'dropped-item': /^another text was shown/,
};
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => Number(values.from) + index);
const counts: Record<string, number> = {};
const [site, browser] = await Promise.all([startSite(), launchChromium()]);

/** 18 seeds in a row have each route and each storage with each kind of client. */
function clientOf(seed: number): string | undefined {
  return ['resending', 'mixed', 'current'][(Math.floor(seed / 2) + Math.floor((seed - 1) / 6)) % 3];
}

/** Any six seeds in a row have each route with each storage. @returns what went wrong */
async function visit(seed: number, plant = ''): Promise<unknown> {
  const [route, isShared] = [routes[seed % routes.length], seed % 2 === 0];
  const kind = isShared ? 'localStorage' : 'sessionStorage';
  const client = clientOf(seed);
  const title = `seed ${seed}, ${route}, ${kind}, ${client} client`;
  const name = `${seed}${plant}`;
  const visitor = site.visitor(name);
  const url = `${site.origin}/?route=${route}&kind=${kind}&client=${client}&plant=${plant}&visitor=${name}`;
  const story: [string, unknown][] = [];
  const note = (event: string, detail?: unknown): void => {
    counts[event] = (counts[event] ?? 0) + 1;
    story.push([event, detail]);
  };
  const context = await browser.newContext();
  try {
    const tab = await Tab.open(context, url);
    assert.equal(await tab.evaluate("performance.getEntriesByType('navigation')[0].nextHopProtocol"), 'h2');
    const user = new User(
      {
        ...visitor,
        site,
        context,
        url,
        isShared,
        random: new RandomStream(seed),
        only: new RegExp(values.only),
        note,
      },
      tab,
    );
    for (let made = 0; made < Number(values.moves); made++) await move(user);
    if (plant === '') console.log(`${title}: cart, text and bill agree`);
    return undefined;
  } catch (error) {
    const end = story
      .slice(-9)
      .map(([event, detail]) => `  ${event} ${detail ? JSON.stringify(detail) : ''}\n`);
    if (plant === '') console.log(`${title}: FAILED after\n${end.join('')}`, error);
    return error;
  } finally {
    await context.close();
  }
}

async function notice(plant: string, verdict: RegExp): Promise<void> {
  for (const seed of seeds) {
    const error = await visit(seed, plant);
    if (error instanceof AssertionError && verdict.test(error.message)) {
      console.log(`${plant}: seed ${seed} finds "${error.message.split('\n')[0]}"`);
      return;
    }
  }
  assert.fail(`no seed notices the planted fault ${plant}`);
}

/** Each of the concurrent users takes the next seed when its visit ends. */
async function visitAll(): Promise<void> {
  const waiting = seeds.values();
  const users = Array.from({ length: Number(values.users) }, async () => {
    for (const seed of waiting) if ((await visit(seed)) !== undefined) process.exitCode = 1;
  });
  await Promise.all(users);
}

try {
  if (values.plants) for (const [plant, verdict] of Object.entries(verdicts)) await notice(plant, verdict);
  else {
    await visitAll();
    const effects = seeds.flatMap((seed) => site.visitor(String(seed)).outside.effects);
    console.log(counts, `${effects.length} effects`);
    if (seeds.length >= 6)
      for (const kind of ['sessionStorage', 'localStorage'])
        assert.ok(`cached page on ${kind}` in counts, `the back/forward cache was never used on ${kind}`);
  }
} finally {
  await Promise.all([browser.close(), site.stop()]);
}
