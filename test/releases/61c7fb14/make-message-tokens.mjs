// How files/message-tokens.json was made, once, by the built release: node make-message-tokens.mjs ~/.cache/rserpool/releases/61c7fb14 FOLDER
// All keys in it are for these tests only.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [release, folder] = process.argv.slice(2);
const { PoolElement, PoolUser, Registrar, silent } = await import(
  join(release, 'packages/rserpool/dist/index.js')
);
process.chdir(folder);
execFileSync(process.execPath, [join(release, 'packages/cli/bin/rserpool.js'), 'keys', '--pool', 'letters']);
process.env.RSERPOOL_KEY = '5e'.repeat(32); // the message API of this release ignores it

async function tokenOf(state, { cookies, keyFolder }) {
  const as = (identity) => ({ log: silent, ...(keyFolder && { credential: join(keyFolder, identity) }) });
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', ...as('registrar') });
  const registrars = [registrar.asapAddress];
  async function serve(served) {
    for await (const message of served) await served.commit(message, { state: Buffer.from(state) });
  }
  const options = { pool: 'letters', commits: true, resumable: true, cookies, serve };
  const server = await PoolElement.register({ registrars, ...as('server'), ...options });
  const session = await new PoolUser({ registrars, ...as('client') }).openSession('letters', {
    commits: true,
  });
  await session.send('save', { position: 3 });
  await session.close();
  await server.deregister();
  await registrar.stop();
  return session.save();
}

const cookies = { keys: new Map([[7, new Uint8Array(32).fill(7)]]), sealingKeyId: 7 };
const tokens = {
  plain: await tokenOf('abc', {}),
  credential: await tokenOf('abc', { keyFolder: 'keys' }),
  credentialKey: readFileSync('keys/server/state.key', 'utf8'),
  largestSigned: await tokenOf('a'.repeat(65_464), { cookies }),
};
rmSync('keys', { recursive: true });
writeFileSync('message-tokens.json', `${JSON.stringify(tokens, undefined, 2)}\n`);
process.exit();
