// The front end. It keeps each visitor's token, and sends the chat to all of the visitor's tabs as server-sent events.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { CallError, connect } from 'rserpool';
import type { Methods } from 'rserpool';
import type { billing } from './billing.ts';
import type { Chat } from './chat.ts';

interface Visitor {
  token?: string;
  readonly tabs: Set<ServerResponse>;
  /** Turns that have not ended, and the last of them. */
  openTurns: number;
  lastTurn: Promise<unknown>;
}

// A `save()` that timed out would lose words that are paid for. So these calls wait until there is a server.
const chats = connect<typeof Chat>('chats', { timeoutMs: Infinity });
const bills = connect<typeof billing>('billing', { timeoutMs: Infinity });
const page = readFileSync(new URL('page.html', import.meta.url));
/** By HTTP cookie. Several front ends would share a table, and lock the visitor's row for each turn. */
const visitors = new Map<string, Visitor>();

/** A token is a copy, not a lock: two tabs that continued it at once would get two different answers. So requests take turns. */
function takeTurn(visitor: Visitor, use: (chat: Methods<Chat>) => Promise<void>): Promise<void> {
  visitor.openTurns++;
  const turn = visitor.lastTurn.then(async () => {
    const chat = chats.session({ from: visitor.token });
    try {
      await use(chat);
    } finally {
      visitor.openTurns--;
      visitor.token = await chat.save(); // also after an error, since checkpoints stay
    }
  });
  visitor.lastTurn = turn.catch(() => undefined);
  return turn;
}

/** Shows the chat, and continues its answers until nobody reads them or another request waits. */
function show(visitor: Visitor): void {
  const send = (event: string, data: unknown): void => {
    for (const tab of visitor.tabs) tab.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`);
  };
  takeTurn(visitor, async (chat) => {
    const history = await chat.history();
    send('history', history);
    for await (const item of chat.answer()) {
      send('word', item);
      // Leave only here, where the handler waits at its checkpoint. A `signal` could end it between a charge and its word, and the next
      // call, which has other keys, would pay for that word again.
      if (visitor.tabs.size === 0 || visitor.openTurns > 1) return;
    }
    send('bill', await bills.totalCents(history.account));
  }).catch((error: unknown) => send('problem', messageOf(error)));
}

function messageOf(error: unknown): string {
  if (error instanceof CallError && ['too-long', 'full'].includes(error.code)) return error.message;
  console.error(error);
  return 'Something went wrong. Reload the page to go on.';
}

function visitorOf(request: IncomingMessage, response: ServerResponse): Visitor {
  const id = /(?:^|; )visitor=([\w-]{36})/.exec(request.headers.cookie ?? '')?.[1] ?? randomUUID();
  const visitor = visitors.get(id) ?? { tabs: new Set(), openTurns: 0, lastTurn: Promise.resolve() };
  visitors.set(id, visitor);
  response.setHeader('set-cookie', `visitor=${id}; Path=/; HttpOnly; SameSite=Strict`);
  return visitor;
}

async function route(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, url, headers } = request;
  if (method === 'GET' && url === '/') {
    response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page);
  } else if (method === 'GET' && url === '/events') {
    const visitor = visitorOf(request, response);
    response
      .writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
      .flushHeaders();
    visitor.tabs.add(response.once('close', () => visitor.tabs.delete(response)));
    show(visitor);
  } else if (method === 'POST' && url === '/questions') {
    if (!(Number(headers['content-length']) <= 4_096)) throw new CallError('too-long', 'That is too long.');
    const visitor = visitorOf(request, response);
    const question = await text(request);
    const asked = takeTurn(visitor, (chat) => chat.ask(question));
    show(visitor); // also if the question is refused, since it has interrupted an answer
    await asked;
    response.writeHead(204).end();
  } else response.writeHead(404).end();
}

const server = createServer((request, response) => {
  route(request, response).catch((error: unknown) =>
    response.writeHead(400, { 'content-type': 'text/plain; charset=utf-8' }).end(messageOf(error)),
  );
});
server.listen(0, '127.0.0.1', () =>
  process.send?.(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`),
);
