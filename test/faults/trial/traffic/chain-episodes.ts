// Sessions with commits. Their servers are slower than their clients, so faults find a backlog, often inside `close`.
import type { PoolUser, RSerPoolError, Session } from 'rserpool';
import type { Draw } from '../draw.ts';
import { nowMs } from '../events.ts';
import type { Report } from '../events.ts';
import { chainPool, emptyChain, extended, lengthOf } from './chain-service.ts';
import type { Link } from './chain-service.ts';
import { patienceMs } from './examiner.ts';
import type { Episode } from './examiner.ts';

/** A session's commits take this long in all. */
const sessionWorkMs = 3_000;

interface Plan {
  readonly batchSize: number;
  readonly maxQueuedMessages: number;
  /** Those with a timeout are requests. */
  readonly messages: readonly { readonly text: string; readonly timeoutMs: number | undefined }[];
}

/** What a client has seen of one session. */
export interface Transcript {
  /** In the order of sending, without the requests that have rejected. */
  readonly messages: readonly { readonly text: string; readonly reply?: string }[];
  /** What the client's loop has read. */
  readonly replies: readonly string[];
}

/** No fault excuses a session that fails, or that leaves a message undelivered. */
export function chainEpisode(user: PoolUser, report: (what: Report) => void): Episode {
  async function play(plan: Plan, onProgress: () => void): Promise<string | undefined> {
    const { maxQueuedMessages, batchSize } = plan;
    const session = await user.openSession(chainPool, {
      commits: true,
      maxQueuedMessages,
      timeoutMs: Infinity,
      waitForPool: true, // registrars return empty from their outage
      commitTimeoutMs: patienceMs,
    });
    const counts = { failovers: 0, failoversInClose: 0 };
    session.on('cookie', onProgress);
    session.on('disconnect', ({ from, reason }) => {
      if (reason === 'requested') return; // a request was withdrawn
      report({ event: 'left', elementId: from.elementId, reason, sinceMs: nowMs() });
      counts.failovers++;
      if (session.state.phase === 'closing') counts.failoversInClose++;
    });
    const [messages, replies] = await Promise.all([sendAll(session, plan), readAll(session)]);
    const withdrawn = plan.messages.length - messages.length;
    report({ event: 'chain', messages: messages.length, withdrawn, ...counts });
    return chainProblem({ messages, replies }, batchSize);
  }

  return (exam, draw) => {
    const plan = planOf(draw);
    const text = `${plan.messages.length} messages in batches of ${plan.batchSize}`;
    return exam.same(
      { pool: chainPool, text },
      (onProgress) => play(plan, onProgress),
      () => undefined,
    );
  };
}

/** Compares the replies with a chain that is computed locally. */
export function chainProblem({ messages, replies }: Transcript, batchSize: number): string | undefined {
  const unmatched = [...replies];
  let chain = emptyChain;
  let unanswered = 0;
  for (const { text, reply: ownReply } of messages) {
    chain = extended(chain, text);
    const reply =
      ownReply ?? (lengthOf(unmatched[0] ?? '') === lengthOf(chain) ? unmatched.shift() : undefined);
    if (reply !== undefined && reply !== chain) return `a wrong state after ${lengthOf(chain)} messages`;
    unanswered = reply === undefined ? unanswered + 1 : 0;
    if (unanswered === batchSize) return `no reply to the batch that ends with message ${lengthOf(chain)}`;
  }
  if (unanswered > 0) return `no reply to the last ${unanswered} messages`;
  return unmatched.length > 0 ? `${unmatched.length} replies too many` : undefined;
}

function planOf(draw: Draw): Plan {
  const batchSize = draw.oneOf([1, 1, 7, 100]);
  const length = draw.integer(20, 50 + 4 * batchSize);
  const workMs = sessionWorkMs / Math.ceil(length / batchSize);
  const requestShare = draw.oneOf([0, 0.3 / batchSize]);
  const messages = Array.from({ length }, () => {
    const isRequest = draw.chance(requestShare);
    const link: Link = {
      text: String(draw.nextUint32()).padEnd(draw.chance(0.005) ? 20_000 : 0),
      batchSize: isRequest ? 1 : batchSize,
      workMs,
      replyBytes: draw.chance(0.01) ? 100_000 : 0,
    };
    const timeoutMs = draw.chance(0.1) ? draw.integer(1, sessionWorkMs) : Infinity;
    return { text: JSON.stringify(link), timeoutMs: isRequest ? timeoutMs : undefined };
  });
  return { batchSize, maxQueuedMessages: draw.oneOf([batchSize + 10, 1_000]), messages };
}

async function sendAll(session: Session, plan: Plan): Promise<Transcript['messages']> {
  const outcomes: Promise<Transcript['messages']>[] = [];
  for (const { text, timeoutMs } of plan.messages) {
    if (timeoutMs === undefined) {
      await session.send(text);
      outcomes.push(Promise.resolve([{ text }]));
    } else outcomes.push(request(session, text, timeoutMs));
  }
  await session.close();
  return (await Promise.all(outcomes)).flat();
}

/** A request that fails with one of these codes must be missing from the state, which the later replies then show. */
const codesOutsideState: readonly string[] = ['timeout', 'overloaded'];

/** Resolves with nothing after such a failure. Any other error counts as a wrong reply. */
async function request(session: Session, text: string, timeoutMs: number): Promise<Transcript['messages']> {
  try {
    return [{ text, reply: (await session.request(text, { timeoutMs })).text().trimEnd() }];
  } catch (thrown) {
    return codesOutsideState.includes((thrown as RSerPoolError).code)
      ? []
      : [{ text, reply: String(thrown) }];
  }
}

async function readAll(session: Session): Promise<string[]> {
  const replies = [];
  for await (const reply of session) replies.push(reply.text().trimEnd());
  return replies;
}
