// Delivers seeded feeds of rows. It keeps their tokens in files, and continues them after a kill.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { PoolUser } from 'rserpool';
import { Draw } from '../draw.ts';
import { report } from '../events.ts';
import { Examiner } from '../traffic/examiner.ts';
import { feedEpisode } from '../traffic/row-episodes.ts';
import type { Checkpoint, Feed } from '../traffic/row-episodes.ts';
import { followCommands } from './commands.ts';
import { printLog } from './observed.ts';

/** The file of a lane, which delivers one feed after the other. */
interface Progress {
  readonly feedNumber: number;
  readonly checkpoint?: Checkpoint;
}

const lanes = [1, 2, 3, 4, 5, 6, 7, 8];

const [seed = '', pathPrefix = ''] = process.argv.slice(2);
const user = new PoolUser({ log: printLog });
const examiner = new Examiner(report);

function load(file: string): Progress {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Progress) : { feedNumber: 1 };
}

/** A kill leaves the old file or the new one. */
function store(file: string, progress: Progress): void {
  writeFileSync(`${file}.new`, JSON.stringify(progress));
  renameSync(`${file}.new`, file);
}

async function play(lane: number, signal: AbortSignal): Promise<void> {
  const file = `${pathPrefix}-${lane}.json`;
  while (!signal.aborted) {
    const { feedNumber, checkpoint } = load(file);
    const feed: Feed = {
      name: `lane ${lane} feed ${feedNumber}`,
      checkpoint,
      store: (next) => store(file, { feedNumber, checkpoint: next }),
    };
    await examiner.run(feed.name, feedEpisode(user, feed, report), new Draw(Number(seed), feed.name));
    store(file, { feedNumber: feedNumber + 1 });
  }
}

await followCommands((signal) => Promise.all(lanes.map((lane) => play(lane, signal))));
await user.close();
