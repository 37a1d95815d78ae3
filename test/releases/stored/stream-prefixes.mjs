// node stream-prefixes.mjs          prints the frames of an interrupted stream, and the request with which a browser client resumes it
// node stream-prefixes.mjs FILE     prints what a handler makes of the request under `stored` in the file, what a client makes of the frames, and what both write
// The records depend on these names and items, so they never change.
import { readFileSync } from 'node:fs';
import { silent } from 'rserpool';
import { connect } from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

const url = 'http://localhost/api';
const items = [
  'größe 🏠',
  { price: 5 },
  Uint8Array.of(0, 255),
  new Date(0),
  5n,
  'sixth',
  'seventh',
  'eighth',
];
/** The reader then has the checksums of the first 1, 2 and 4 items. */
const receivedCount = 6;

/** Sends a request to a new handler whose stream has these items. */
async function serve(request, streamed) {
  let yieldedCount = 0;
  async function* events() {
    for (const item of streamed) {
      yieldedCount++;
      yield item;
    }
  }
  const route = handler({ events }, { pool: 'feed', methods: ['events'], key: '5e'.repeat(32), log: silent });
  const headers = { 'Content-Type': 'application/vnd.rserpool.call+json' };
  const response = await route(
    new Request(`${url}/events`, { method: 'POST', headers, body: JSON.stringify(request) }),
  );
  const frames = (await response.text()).match(/(?<=^data:).*/gm).map((json) => JSON.parse(json));
  return { frames: frames.filter(({ item, error }) => item ?? error), yieldedCount };
}

/** Gives a client a response that ends after these frames. @returns its first request, and the one that resumes the stream */
async function requestsAround(frames) {
  const requests = [];
  const body = [{ stream: true }, ...frames].map((frame) => `data:${JSON.stringify(frame)}\n\n`).join('');
  const headers = { 'Content-Type': 'text/event-stream' };
  async function fetch(_, init) {
    const isFirst = requests.push(JSON.parse(init.body)) === 1;
    return new Response(isFirst ? body : 'data:{"result":"null"}\n\n', { headers });
  }
  const client = connect(url, { timeoutMs: 100_000, silenceTimeoutMs: 100_000, fetch });
  for await (const item of client.events()) void item;
  return requests;
}

const resumePointOf = ({ position, prefixes }) => ({ position, prefixes });

async function save() {
  const [first] = await requestsAround([]);
  const frames = (await serve(first, items)).frames.slice(0, receivedCount);
  const [, request] = await requestsAround(frames);
  return { frames, request };
}

async function resume(request, streamed) {
  const { frames, yieldedCount } = await serve(request, streamed);
  return { sent: frames.map(({ item, error }) => item ?? error.code), yieldedCount };
}

async function open({ frames, request }) {
  const seen = { 'the same items': await resume(request, items) };
  // Without the prefixes, a difference would show only at the sixth item.
  for (const index of [0, 1, 2, 4])
    seen[`another item ${index + 1}`] = await resume(request, items.with(index, 'other'));
  seen['request after the stored frames'] = resumePointOf((await requestsAround(frames))[1]);
  const own = await save();
  seen.written = { frames: own.frames.map(resumePointOf), request: resumePointOf(own.request) };
  return seen;
}

const file = process.argv[2];
const output = await (file === undefined ? save() : open(JSON.parse(readFileSync(file, 'utf8')).stored));
process.stdout.write(JSON.stringify(output), () => process.exit());
