// Makes the seeded traffic. The lines "go" and "rest" on standard input start and stop it, and the end of the input ends the process.
import { setTimeout as sleep } from 'node:timers/promises';
import { Cart } from '../../../../examples/shop/carts.ts';
import { Draw } from '../draw.ts';
import { report } from '../events.ts';
import { Examiner } from '../traffic/examiner.ts';
import type { Episode } from '../traffic/examiner.ts';
import type { Folder, files } from '../traffic/file-service.ts';
import { fileEpisodes, knockAt } from '../traffic/file-episodes.ts';
import { httpEpisodes } from '../traffic/http-episodes.ts';
import { shopEpisodes } from '../traffic/shop-episodes.ts';
import { followCommands } from './commands.ts';
import { connect } from './observed.ts';

/** The average of a lane. It leaves a small machine room for three trials at once. */
const laneBytesPerMs = 1_000;
/** What an operation counts as in that. */
const operationBytes = 6_000;
/** After an episode, a lane also rests for as long as that took, up to this time. So a busy machine gets less traffic. */
const breatherMs = 5_000;
const knockIntervalMs = 500;

const [seed = '', name = '', withHttp] = process.argv.slice(2);
const pools = {
  carts: connect<typeof Cart>('carts'),
  files: connect<typeof files>('files'),
  folders: connect<typeof Folder>('folders'),
};
// Without a registrar, a client can only call the pools that it knows. On a slow machine, the warm-up ends before each has had its episode.
void Promise.allSettled([pools.carts.session().save(), pools.files.echo(''), pools.folders.session().save()]);
const shop = shopEpisodes(pools.carts, Cart, report);
const file = fileEpisodes(pools);
const http = httpEpisodes(report);
const knock: Episode = (exam, draw) =>
  exam.atOnce(2, (index) => (index === 0 ? knockAt(pools) : shop.glance)(exam, draw));
const examiner = new Examiner(report);

/** Lanes run side by side. Each plays its episodes one after the other, in shuffled rounds. Another kind of traffic is another lane. */
const lanes = Object.entries({
  shop: [shop.visitors, shop.bigCart],
  calls: [file.reads, file.writes, file.folders],
  streams: [file.downloads, file.uploads],
  // Small and steady, so that no time without an answer goes unseen.
  pulse: [shop.glance],
  ...(withHttp === 'true' && { proxy: [http.requests], gateway: [http.customers] }),
}).map(([lane, episodes]) => rounds(lane, episodes));

/** An episode depends only on the seed and its name, not on how those before it went. */
function* rounds(lane: string, episodes: readonly Episode[]): Generator<readonly [string, Episode], never> {
  const draw = new Draw(Number(seed), `${name} ${lane}`);
  for (let round = 1; ; round++)
    for (const episode of draw.shuffled(episodes)) yield [`${name} ${episode.name} ${round}`, episode];
}

async function play(lane: (typeof lanes)[number], signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const [title, episode] = lane.next().value;
    const startMs = performance.now();
    const { operations, sizeBytes } = await examiner.run(title, episode, new Draw(Number(seed), title));
    report({ event: 'episode', name: episode.name, operations, sizeBytes });
    const shareMs = (sizeBytes + operations * operationBytes) / laneBytesPerMs;
    const tookMs = performance.now() - startMs;
    const pauseMs = Math.max(250, shareMs - tookMs, Math.min(breatherMs, tookMs));
    await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
  }
}

/**
 * Makes small calls to each pool while the lanes play, without waiting for their answers. On the crowded slow line, a megabyte can
 * take longer than a pool may be silent. If the client asked nothing of the other servers meanwhile, the whole pool would seem to be out.
 */
async function knockWhile(lanesPlay: Promise<unknown>): Promise<void> {
  const lanesEnd = lanesPlay.then(() => true);
  const knocks: Promise<unknown>[] = [];
  while (!(await Promise.race([lanesEnd, sleep(knockIntervalMs, false)]))) {
    const title = `${name} knock ${knocks.length + 1}`;
    const exam = examiner.run(title, knock, new Draw(Number(seed), title));
    knocks.push(
      exam.then(({ operations }) => report({ event: 'episode', name: 'knock', operations, sizeBytes: 0 })),
    );
  }
  await Promise.all(knocks);
}

await followCommands((signal) => knockWhile(Promise.all(lanes.map((lane) => play(lane, signal)))));
await Promise.all(Object.values(pools).map((pool) => pool.close()));
