// node message-tokens.mjs          prints tokens of sessions with commits
// node message-tokens.mjs FILE     resumes those under `stored` in the file, and prints their positions and states
// The records depend on these names and inputs, so they never change.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { PoolElement, PoolUser, Registrar, sealToken, silent } from 'rserpool';

const key = '5e'.repeat(32);
const timeoutMs = 100_000;
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = { registrars: [registrar.asapAddress], log: silent };
const user = new PoolUser(network);

const textOf = (bytes) => bytes && Buffer.from(bytes).toString();
/** Only a compact cookie, of version 3, can hold this state. */
const largest = 'größe'.repeat(9_352);
const states = {
  text: Buffer.from('total=7 🏠'),
  largest: Buffer.from(largest),
  parts: { private: Buffer.from('account'), immutable: Buffer.from('title'), public: Buffer.from('7') },
};

/** A message names the state to save. '?' asks for the restored one. */
async function serve(served) {
  for await (const message of served) {
    const [name, isCheckpoint] = message.text().split(' ');
    if (name === '?') {
      const { immutable, public: free } = served.stateParts ?? {};
      const state = textOf(served.state);
      const reply = {
        state: state === largest ? 'the largest' : state,
        immutable: textOf(immutable),
        public: textOf(free),
      };
      await served.commit(message, { reply: JSON.stringify(reply) });
    } else if (isCheckpoint) {
      await served.commit(message, { state: Buffer.from('before the checkpoint') });
      served.saveState(states[name]);
      await served.send('saved');
    } else await served.commit(message, { state: states[name], reply: 'saved' });
  }
}

const register = (pool, options) =>
  PoolElement.register({ ...network, pool, commits: true, resumable: true, timeoutMs, serve, ...options });
await register('rows', { key });
await register('plain', { cookies: 'plain' });

const digestUpTo = (position) => hash('sha256', 'abcdefgh'.slice(0, position));
const samples = {
  'text as source': { source: 'export-1 größe', message: 'text', position: 400 },
  'function as source': { source: digestUpTo, message: 'text', position: 5 },
  'source false': { source: false, message: 'text', position: 'größe 3' },
  'no source': { message: 'text' },
  'no state': { source: 'export-1', message: 'none', position: 1 },
  compact: { source: 'export-1', message: 'largest', position: 2 },
  parts: { source: 'export-1', message: 'parts', position: 3 },
  checkpoint: { source: 'export-1', message: 'text checkpoint', position: 4 },
  plain: { pool: 'plain', source: 'export-1', message: 'text', position: 6 },
};

async function save({ pool = 'rows', source, message, position }) {
  const session = await user.openSession(pool, { source, timeoutMs });
  await session.send(message, { position });
  await session[Symbol.asyncIterator]().next();
  return session.save();
}

async function resume(from, { pool = 'rows', source }) {
  const session = await user.openSession(pool, { from, source, timeoutMs });
  return { position: session.position, ...JSON.parse((await session.request('?', { timeoutMs })).text()) };
}

const file = process.argv[2];
const { stored } = file === undefined ? {} : JSON.parse(readFileSync(file, 'utf8'));
const output = {};
for (const [name, sample] of Object.entries(samples))
  output[name] = stored ? await resume(stored[name], sample) : await save(sample);

await register('converted', stored ? { key } : { cookies: 'plain' });
const converted = { ...samples.plain, pool: 'converted' };
output.converted = stored
  ? await resume(stored.converted, converted)
  : sealToken(await save(converted), { pool: 'converted', key });

if (stored) {
  const codeOf = (name, source) => resume(stored[name], { source }).catch(({ code }) => code);
  output['other sources'] = [
    await codeOf('text as source', 'export-2'),
    await codeOf('function as source', () => 'other'),
  ];
}
process.stdout.write(JSON.stringify(output), () => process.exit());
