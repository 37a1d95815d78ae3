import { execFile } from 'node:child_process';
import { totalmem } from 'node:os';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const module = new URL('../dist/heap-size.js', import.meta.url).href;
const print = `import('${module}').then(({ heapSize }) => console.log(heapSize().oldGenerationBytes / 2 ** 20))`;
const inWorker = (options: object): string =>
  `new (require('node:worker_threads').Worker)(${JSON.stringify(print)}, ${JSON.stringify({ eval: true, ...options })})`;

async function oldGenerationMb(flags: string, nodeOptions = '', code = print): Promise<number> {
  const args = [...flags.split(' ').filter(Boolean), '-e', code];
  const env = { ...process.env, NODE_OPTIONS: nodeOptions, FORCE_COLOR: '0' };
  return Number((await promisify(execFile)(process.execPath, args, { env })).stdout);
}

const limited = { resourceLimits: { maxOldGenerationSizeMb: 80, maxYoungGenerationSizeMb: 20 } };

test.each([
  ['a flag', 100, '--max-old-space-size=100'],
  ['underscores and one dash', 100, '-max_old_space_size=100'],
  ['the last of two flags', 110, '--max-old-space-size=100 --max-old-space-size=110'],
  ['NODE_OPTIONS', 100, '', '--no-warnings "--max_old_space_size=100"'],
  ['a flag over NODE_OPTIONS', 100, '--max-old-space-size=100', '--max-old-space-size=110'],
  ['a large young generation', 100, '--max-old-space-size=100 --max-semi-space-size=100'],
  ['a limit of the whole heap', 200, '--max-heap-size=200'],
  [
    'a limit of the whole heap, with NODE_OPTIONS for children',
    600,
    '--max-heap-size=600',
    '',
    `process.env.NODE_OPTIONS = '--max-old-space-size=64'; ${print}`,
  ],
  ["a worker's limits", 80, '', '', inWorker(limited)],
  ["a flag over a worker's limits", 100, '--max-old-space-size=100', '', inWorker(limited)],
  ['a flag that a worker cannot see', 100, '--max-old-space-size=100', '', inWorker({ execArgv: [] })],
] as [string, number, string, string?, string?][])(
  'the old generation follows %s',
  async (_, expectedMb, flags, nodeOptions, code) => {
    expect(await oldGenerationMb(flags, nodeOptions, code)).toBe(expectedMb);
  },
);

// Node 20 lacks this flag.
if (process.allowedNodeEnvironmentFlags.has('--max-old-space-size-percentage'))
  test('the old generation follows a percentage', async () => {
    const memoryMb = Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2 ** 20;
    expect(await oldGenerationMb('--max-old-space-size-percentage 10')).toBeCloseTo(memoryMb / 10, 0);
  });
