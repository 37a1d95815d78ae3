import { nextTurn, performance, setTimeout } from '@rserpool/runtime';
import { poolHandleText, serverStatus } from '@rserpool/wire';
import { jsonText } from './json-text.ts';
import type { Registrar } from '../registrar/registrar.ts';

/** The registrar pauses the text after this time, and serves its clients and peers first. */
const turnMs = 5;
/** A text is cached for nine times as long as it took, so that requests use at most a tenth of the processor time. */
const cacheFactor = 9;

/**
 * The state of the registrar, as `rserpool dump --json` prints it. With a hundred thousand elements that takes a second, so it is written
 * in short turns, and simultaneous requests share the result.
 */
export function stateJson(registrar: Registrar): () => Promise<Buffer> {
  let text: Promise<Buffer> | undefined;
  return () => {
    if (text !== undefined) return text;
    const startMs = performance.now();
    text = inTurns(stateParts(registrar)).finally(() => {
      const tookMs = performance.now() - startMs;
      setTimeout(() => (text = undefined), cacheFactor * tookMs).unref();
    });
    return text;
  };
}

async function inTurns(parts: Iterable<string>): Promise<Buffer> {
  const done: Buffer[] = [];
  let text = '';
  let startMs = performance.now();
  for (const part of parts) {
    text += part;
    if (performance.now() - startMs < turnMs) continue;
    done.push(Buffer.from(text));
    text = '';
    await nextTurn();
    startMs = performance.now();
  }
  return Buffer.concat([...done, Buffer.from(text)]);
}

/** Yields a part for each element, and skips those that are removed meanwhile. */
function* stateParts({ id, engine }: Registrar): Generator<string> {
  const { handlespace } = engine;
  yield `{"registrarId":${id},"pools":[`;
  let beforePool = '';
  const servers: string[] = [];
  const pools = [...handlespace.pools()].sort((one, other) => (one.handle < other.handle ? -1 : 1));
  for (const pool of pools) {
    const handle = `"poolHandle":${JSON.stringify(poolHandleText(pool.handle))}`;
    let isListed = false;
    for (const elementId of Uint32Array.from(pool.elements(), (element) => element.elementId).sort()) {
      const element = handlespace.find(pool.handle, elementId);
      if (element === undefined) continue;
      const text = jsonText(handlespace.toParameter(element));
      const status = JSON.stringify(serverStatus(element.description));
      servers.push(`${text.slice(0, -1)},${handle},${status.slice(1)}`);
      // Unfit servers are only in `servers`, not in `pools`.
      if (element.description?.unfit !== undefined) yield '';
      else {
        yield (isListed ? ',' : `${beforePool}{${handle},"elements":[`) + text;
        [isListed, beforePool] = [true, ','];
      }
    }
    if (isListed) yield ']}';
  }
  yield '],"servers":[';
  for (const [index, server] of servers.entries()) yield index === 0 ? server : `,${server}`;
  const peers = engine.peers().map(({ registrarId, transport }) => ({ registrarId, transport }));
  yield `],"peers":${jsonText(peers)}}\n`;
}
