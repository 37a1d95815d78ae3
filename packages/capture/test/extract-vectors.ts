/**
 * Extracts the test vectors of `packages/wire/test/vectors/rsplib-mixed` from the capture in `rsplib-mixed`:
 *
 *     node --conditions=@rserpool/source packages/capture/test/extract-vectors.ts
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import type { CapturedMessage, CaptureProtocol } from '../src/captured-message.ts';
import { readMessages } from '../src/read-messages.ts';

/** Fractal data messages of 1,312 bytes are all alike, so only every 20th is kept. */
const fullFractalDataBytes = 1312;
const keptFractalData = 20;

/** The distinct messages of each protocol, as lines of JSON with the frame that completed the message, and its bytes. */
export function extractVectors(capture: Uint8Array): Map<CaptureProtocol, string> {
  const lines = new Map<CaptureProtocol, Map<string, number>>();
  let fullFractalData = 0;
  for (const message of readMessages(capture)) {
    const { protocol, frame, data } = message;
    if (protocol === 'data') continue;
    if (isFullFractalData(message) && fullFractalData++ % keptFractalData !== 0) continue;
    const frames = lines.get(protocol) ?? new Map<string, number>();
    lines.set(protocol, frames);
    const hex = Buffer.from(data).toString('hex');
    if (!frames.has(hex)) frames.set(hex, frame);
  }
  return new Map(
    Array.from(lines, ([protocol, frames]) => [
      protocol,
      Array.from(frames, ([hex, frame]) => `${JSON.stringify({ frame, hex })}\n`).join(''),
    ]),
  );
}

function isFullFractalData({ protocol, data }: CapturedMessage): boolean {
  return protocol === 'fractal' && data.length === fullFractalDataBytes;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const capture = readFileSync(new URL('rsplib-mixed/rsplib-mixed.pcapng.gz', import.meta.url));
  for (const [protocol, lines] of extractVectors(gunzipSync(capture)))
    writeFileSync(new URL(`../../wire/test/vectors/rsplib-mixed/${protocol}.jsonl`, import.meta.url), lines);
}
