// A media stream that continues at the exact byte when its server is killed, with one cookie for the whole stream: the
// client fills in the position itself. Run it with `node examples/06-media-stream/main.ts [FILE]`.
import { fork } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import type { ServedSession } from 'rserpool';

const film = fileURLToPath(new URL('../05-run/film.mp4', import.meta.url));
const [, program = '', file = film, registrarAddress, elementId] = process.argv;
const library = new Map([['film', readFileSync(file)]]);

/** Each frame begins with its position, as one of RTP does. */
const positionBytes = 4;
const frames = 200;

if (registrarAddress === undefined) await listen();
else {
  const options = { registrars: [registrarAddress], elementId: Number(elementId) };
  await PoolElement.register({ ...options, pool: 'Media', commits: true, serve });
  process.once('disconnect', () => process.exit());
  process.send?.('serving');
}

async function serve(session: ServedSession): Promise<void> {
  // A listener that comes from another server brings its state. A new one asks for a title.
  const parts = session.stateParts;
  if (parts !== undefined) return play(session, parts.private.text(), parts.immutable.text(), parts.public);
  for await (const title of session) {
    const state = { private: 'account 4711', immutable: title.text(), public: position(0) };
    await session.commit(title, { state });
    return play(session, state.private, state.immutable, state.public);
  }
}

async function play(session: ServedSession, account: string, title: string, from: Uint8Array): Promise<void> {
  const media = library.get(title);
  // The public part is input: the listener may have written anything into it.
  const start = from.length === positionBytes ? Buffer.from(from).readUInt32BE() : Infinity;
  if (media === undefined || start > media.length) {
    session.reject();
    return;
  }
  console.log(`server ${elementId} plays from byte ${start} for ${account}`);
  const frameBytes = Math.min(Math.ceil(media.length / frames), 65_536);
  for (let at = start; at < media.length; at += frameBytes) {
    await session.send(Buffer.concat([position(at), media.subarray(at, at + frameBytes)]));
    await pause(5);
  }
}

function position(offset: number): Buffer {
  const bytes = Buffer.alloc(positionBytes);
  bytes.writeUInt32BE(offset);
  return bytes;
}

async function listen(): Promise<void> {
  const source = library.get('film') ?? Buffer.alloc(0);
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
  const env = { ...process.env, RSERPOOL_KEY: randomBytes(32).toString('hex') };
  const servers = ['1', '2'].map((id) => fork(program, [file, registrar.asapAddress, id], { env }));
  await Promise.all(servers.map((server) => once(server, 'message')));

  const user = new PoolUser({ registrars: [registrar.asapAddress] });
  const session = await user.openSession('Media', {
    deadlineMs: 10_000,
    deriveState: ({ data }) => position(Buffer.from(data).readUInt32BE() + data.length - positionBytes),
  });
  let cookies = 0;
  session.on('cookie', () => cookies++);
  await session.send('film');

  const hash = createHash('sha256');
  let playedBytes = 0;
  let isKilled = false;
  for await (const { data } of session) {
    hash.update(data.subarray(positionBytes)); // whatever comes: a gap or a repeat would show
    playedBytes += data.length - positionBytes;
    if (isKilled || playedBytes < source.length / 3) continue;
    const id = session.state.element?.elementId ?? 0;
    console.log(`kill -9 server ${id}, after ${playedBytes} of ${source.length} bytes`);
    isKilled = servers[id - 1]?.kill('SIGKILL') ?? false;
  }
  const { failovers } = session.state;
  await session.close();
  for (const server of servers) server.kill('SIGKILL'); // a drain would outlast the registrar
  await Promise.all([user.close(), registrar.stop()]);

  const [played, expected] = [hash.digest('hex'), createHash('sha256').update(source).digest('hex')];
  console.log(`played  ${played}\nsource  ${expected}\nfailovers: ${failovers}, cookies: ${cookies}`);
  if (played !== expected || failovers === 0 || cookies !== 1) process.exitCode = 1;
}
