import { mayBeginPicture, restCheckIntervalMs } from '@rserpool/live-page/pictures';
import type { LocalComponent } from './demo-component.ts';
import type { DemoRecord } from './demo-record.ts';

/**
 * Tells each resting user when to begin its next picture. The demo decides, because only it knows both pictures.
 * It repeats the signal until the user reports the picture, since a process that is still starting misses it.
 * @returns a function that stops this
 */
export function staggerUsers(users: readonly LocalComponent[], record: DemoRecord): () => void {
  const timer = setInterval(() => {
    const working = users.filter(({ phase }) => phase === 'works');
    // If both may begin, only the first one does.
    const next = working.find(({ name }) => {
      const { restingSinceMs } = record.user(name);
      if (restingSinceMs === undefined) return false;
      const other = working.find((user) => user.name !== name);
      return mayBeginPicture(record.log.nowMs - restingSinceMs, other && record.user(other.name).share);
    });
    next?.process?.tell('SIGALRM');
  }, restCheckIntervalMs);
  return () => clearInterval(timer);
}
