// A server or a client of the pool 'pauses'. Arguments: the file of the entry point `rserpool/rpc`, the role, and a server's name or the
// number of servers. Both print their log. A client opens a session at each server, and calls all of them for each line of its input.
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';

const [library, role, argument] = process.argv.slice(2);
const { connect, serve } = await import(pathToFileURL(library).href);
const print = (entry) => console.log(JSON.stringify(entry));
const log = (level, event, fields) => print({ level, event, elementId: fields?.elementId });

class Account {
  count = 0;

  pay(_, { attempt }) {
    return { server: argument, count: ++this.count, attempt };
  }
}

if (role === 'server') {
  const { id: elementId } = await serve('pauses', Account, { methods: ['pay'], log });
  print({ event: 'serving', elementId });
} else {
  const client = connect('pauses', { log, timeoutMs: 300_000 });
  const sessions = new Map();
  while (sessions.size < Number(argument)) {
    const session = client.session();
    sessions.set((await session.pay()).server, session);
  }
  for await (const _ of createInterface({ input: process.stdin })) {
    const calls = [...sessions].map(async ([home, session]) => [home, await session.pay().catch(String)]);
    print({ event: 'called', results: Object.fromEntries(await Promise.all(calls)) });
  }
}
