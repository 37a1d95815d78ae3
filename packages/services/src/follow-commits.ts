import type { Session } from '@rserpool/pool';

/**
 * Uses a session with or without commits, as the pool's servers require. It starts without them, because RSPLIB's servers do not answer
 * the question. A server with commits rejects that session before it reads a message, and `use` then starts again with a new one.
 */
export async function followCommits<Result>(
  open: (commits: boolean) => Promise<Session>,
  use: (session: Session, commits: boolean) => Promise<Result>,
): Promise<Result> {
  const plain = await open(false);
  const rejection = Promise.withResolvers<undefined>();
  plain.switchToCommits = () => {
    rejection.resolve(undefined);
    plain.abort();
  };
  const used = await Promise.race([rejection.promise, use(plain, false).then((result) => ({ result }))]);
  return used === undefined ? use(await open(true), true) : used.result;
}
