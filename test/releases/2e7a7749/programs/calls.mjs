// Checkpoints, mapItems, migrate, a deploy with a new method, and where an error comes from.
import { CallError, connect, Registrar, serve, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 60_000 };
const options = { ...network, key: '5e'.repeat(32), mapItems: ({ word }) => word };

class Chat {
  words = 0;

  async *answer(_, { checkpoint, attempt }) {
    await checkpoint();
    while (this.words < 5) {
      if (this.words === 3 && attempt === 1) await new Promise(() => undefined);
      yield { word: ++this.words, secret: true };
      await checkpoint();
    }
  }

  refuse() {
    throw new CallError('refused', 'not now');
  }
}

class BilledChat {
  cents = 0;

  bill() {
    return { ...this };
  }
}

const first = await serve('chats', Chat, options);
const chats = connect('chats', network);
const chat = chats.session();
const servers = [];
for await (const word of chat.answer()) {
  console.log(word);
  if (word !== 3) continue;
  servers.push(await serve('chats', Chat, options));
  await first.abort();
}
await chat.refuse().catch(({ code, pool, method }) => console.log(code, pool, method));

function migrate(state, stored) {
  state.cents += 2 * (stored.words ?? 0);
  delete state.words;
}
servers.push(await serve('chats', BilledChat, { ...options, migrate }));
const later = connect('chats', network);
console.log(await later.session({ from: await chat.save() }).bill());

await Promise.all([chats.close(), later.close()]);
await Promise.all(servers.map((server) => server.drain()));
await registrar.stop();
