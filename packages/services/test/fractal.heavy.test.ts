import { readFileSync } from 'node:fs';
import { decodeFractal, decodeFractalCookie, FractalAlgorithm } from '@rserpool/wire';
import type { FractalParameters } from '@rserpool/wire';
import type { Registrar } from 'rserpool';
import { expect, test } from 'vitest';
import { FractalWork } from '../src/fractal/fractal-work.ts';
import { computeFractal, FractalPicture, mandelbrotSet, serveFractal } from '../src/index.ts';
import type { FractalServiceOptions } from '../src/index.ts';
import { clientOf, newUser, started, startRegistrar } from './world.ts';

const small: FractalParameters = { ...mandelbrotSet, width: 80, height: 50, maxIterations: 500 };
const begin = { currentX: 0, currentY: 0 };

/** Computes until the end, or until `isEnough`. */
function compute(
  work: FractalWork,
  picture: FractalPicture,
  isEnough: (messages: number) => boolean = () => false,
): FractalWork | undefined {
  let state: Uint8Array | undefined;
  for (let messages = 0, nowMs = 0; ; nowMs += 10) {
    const slice = work.slice(nowMs);
    const decoded = slice.message && decodeFractal(slice.message);
    if (decoded?.ok === true && decoded.message.type === 'data') {
      picture.add(decoded.message, 1);
      messages++;
    }
    state = slice.state ?? state;
    if (slice.isLast) return undefined;
    if (isEnough(messages)) return state && FractalWork.resume(state, nowMs);
  }
}

function firstMessage(work: FractalWork): Buffer {
  for (;;) {
    const { message } = work.slice(0);
    if (message !== undefined) return Buffer.from(message);
  }
}

function wholePicture(parameters: FractalParameters): FractalPicture {
  const picture = new FractalPicture(parameters);
  compute(new FractalWork({ parameters, ...begin }, 0), picture);
  return picture;
}

test("computes the same points as RSPLIB's elements, of both algorithms", () => {
  const file = new URL('../../wire/test/vectors/rsplib-mixed/fractal.jsonl', import.meta.url);
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  const captured = lines.map((line) => Buffer.from((JSON.parse(line) as { hex: string }).hex, 'hex')); // our own file
  const requests: FractalParameters[] = [];
  const algorithms = new Set<number>();
  for (const bytes of captured) {
    const decoded = decodeFractal(bytes);
    if (decoded.ok && decoded.message.type === 'parameter') requests.push(decoded.message);
    if (!decoded.ok || decoded.message.type !== 'data') continue;
    const { startX, startY } = decoded.message;
    // Several sessions ran at a time, so the message answers one of the requests.
    const request = requests.find((parameters) =>
      firstMessage(new FractalWork({ parameters, currentX: startX, currentY: startY }, 0)).equals(bytes),
    );
    expect(request, `points from (${startX}, ${startY})`).toBeDefined();
    algorithms.add(request?.algorithm ?? 0);
  }
  expect(algorithms).toEqual(new Set([FractalAlgorithm.mandelbrot, FractalAlgorithm.mandelbrotN]));
});

test('a picture that other elements continue is the same', () => {
  const expected = wholePicture(small);
  expect(expected.missingPoints).toBe(0);
  const picture = new FractalPicture(small);
  let work: FractalWork | undefined = new FractalWork({ parameters: small, ...begin }, 0);
  for (let elements = 1; work !== undefined; elements++) {
    expect(elements).toBeLessThan(100);
    work = compute(work, picture, (messages) => messages >= 3 + elements);
  }
  expect(picture).toEqual(expected);
});

test('the first slice saves the request, and a hard picture does not block for long', () => {
  const parameters = {
    ...small,
    maxIterations: 1_000_000,
    c1Real: 0,
    c2Real: 0,
    c1Imaginary: 0,
    c2Imaginary: 0,
  };
  const work = new FractalWork({ parameters, ...begin }, 0);
  const { state, message } = work.slice(0);
  expect(message).toBeUndefined(); // one point takes four slices
  expect(state && decodeFractalCookie(state)).toMatchObject({ ok: true, message: { parameters, ...begin } });
  const slices = Array.from({ length: 20 }, (_, index) => work.slice(100 * index));
  expect(slices.filter((slice) => slice.message !== undefined)).toHaveLength(1); // after a second, though it is not full
});

function serve(
  registrar: Registrar,
  elementId: number,
  options: FractalServiceOptions = {},
): Promise<unknown> {
  return started(serveFractal({ ...clientOf(registrar), elementId, ...options }));
}

test('elements die in the middle, others continue, and no point is missing or wrong', async () => {
  const registrar = await startRegistrar();
  await serve(registrar, 1, { failAfterMessages: 4 });
  await serve(registrar, 2, { failAfterMessages: 4 });
  await serve(registrar, 3);
  const picture = await computeFractal(newUser(registrar), small, { retryDelayMs: { min: 5, max: 10 } });
  expect(picture.missingPoints).toBe(0);
  expect(picture.iterations).toEqual(wholePicture(small).iterations);
  expect(picture.elementIds.length).toBeGreaterThan(1);
});

test('an element refuses a picture that is too large, and serves on', async () => {
  const registrar = await startRegistrar();
  await serve(registrar, 1);
  const user = newUser(registrar);
  const tooLarge = { ...small, width: 1, height: 100_000 };
  await expect(computeFractal(user, tooLarge, { deadlineMs: 300, timeoutMs: 2_000 })).rejects.toThrow();
  expect((await computeFractal(user, small)).missingPoints).toBe(0);
});
