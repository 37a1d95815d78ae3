import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import type { NumberedRequests } from '../pool-world/numbered-requests.ts';
import type { UserProcess } from '../pool-world/user-process.ts';
import type { ConversationWorld } from './conversation-world.ts';

/**
 * Opens a session of a user.
 * @param everyMs between two requests; undefined: none by itself
 * @param token names the saved session that it resumes
 */
export function openSession(
  world: ConversationWorld,
  name: string,
  pool: string,
  everyMs: number | undefined,
  token: string | undefined,
): void {
  const user = world.user(name);
  const component = world.conversation.components.get(name);
  if (user === undefined || component?.kind !== 'user') return;
  const saved = token === undefined ? undefined : world.tokens.get(token);
  if (token !== undefined && (saved === undefined || !component.commits)) {
    const reason = component.commits ? `no token '${token}' was saved` : `it lacks the option 'commits'`;
    world.log.add({ kind: 'note', text: `${name} opens no session: ${reason}` });
    return;
  }
  const application = component.commits
    ? user.openCommitSession(pool, component.session, saved)
    : user.openSession(pool, { usesNotices: false, ...component.session }); // conversations show the RFCs' messages
  if (everyMs !== undefined) ask(user, application, Infinity, everyMs);
}

/** Stores a token of a user's newest session. */
export function saveSession(world: ConversationWorld, name: string, token: string): void {
  const session = world.user(name)?.sessions.at(-1)?.session;
  if (session instanceof CommitSessionEngine) {
    world.tokens.set(token, session.saved);
    world.log.add({ kind: 'note', text: `${name} saves ${token}: position=${session.position ?? 'none'}` });
  } else world.log.add({ kind: 'note', text: `${name} saves nothing: it has no session with commits` });
}

/** Makes the newest session of a user ask. */
export function askForMore(world: ConversationWorld, name: string, count: number, everyMs: number): void {
  const user = world.user(name);
  const application = user?.sessions.at(-1);
  if (user !== undefined && application !== undefined) ask(user, application, count, everyMs);
}

function ask(user: UserProcess, application: NumberedRequests, count: number, everyMs: number): void {
  if (count <= 0 || application.closed) return;
  application.ask();
  user.host.setTimer(everyMs, () => ask(user, application, count - 1, everyMs));
}
