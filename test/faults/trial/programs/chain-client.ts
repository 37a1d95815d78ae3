// Makes the seeded sessions with commits. They follow each other without a pause, so that no fault misses them.
import { PoolUser } from 'rserpool';
import { Draw } from '../draw.ts';
import { report } from '../events.ts';
import { chainEpisode } from '../traffic/chain-episodes.ts';
import { Examiner } from '../traffic/examiner.ts';
import { followCommands } from './commands.ts';
import { printLog } from './observed.ts';

const sessionsAtOnce = 12;

const [seed = '', name = ''] = process.argv.slice(2);
const user = new PoolUser({ log: printLog });
const episode = chainEpisode(user, report);
const examiner = new Examiner(report);
let sessions = 0;

async function play(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const title = `${name} session ${++sessions}`;
    const { operations, sizeBytes } = await examiner.run(title, episode, new Draw(Number(seed), title));
    report({ event: 'episode', name: 'chain', operations, sizeBytes });
  }
}

await followCommands((signal) => Promise.all(Array.from({ length: sessionsAtOnce }, () => play(signal))));
await user.close();
