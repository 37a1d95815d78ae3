// Plants a violation of each of the project's rules in .oxlintrc.json, since a rule that matches nothing passes silently.
import { expect, test } from 'vitest';
import { lintPlanted } from './planted-tree.ts';

const statements = (count: number): string => 'console.log();\n'.repeat(count);

const plants = [
  ['no-restricted-globals', 'packages/wire/src/clock.ts', 'Date.now();'],
  ['no-restricted-globals', 'packages/pool-engine/src/timer.ts', 'setTimeout(work);'],
  ['no-restricted-globals', 'packages/sctp/src/association/random.ts', 'crypto.randomUUID();'],
  ['no-restricted-globals', 'packages/sctp/src/association/microtask.ts', 'queueMicrotask(work);'],
  ['no-restricted-properties', 'packages/virtual-network/src/random.ts', 'Math.random();'],
  ['no-restricted-properties', 'packages/sctp/src/association/tick.ts', 'process.nextTick(work);'],
  ['no-restricted-globals', 'packages/rpc-engine/src/clock.ts', 'Date.now();'],
  ['no-restricted-globals', 'packages/pool/src/timer.ts', 'clearTimeout(timer);'],
  ['no-restricted-globals', 'packages/rpc/src/timer.ts', 'clearTimeout(timer);'],
  ['no-restricted-globals', 'packages/runtime/src/timer.ts', 'clearTimeout(timer);'],
  ['no-restricted-properties', 'packages/transport/src/tick.ts', 'process.nextTick(work);'],
  ['no-restricted-imports', 'packages/sctp/src/link/timer.ts', "import { setTimeout } from 'node:timers';"],
  ['no-function-source', 'packages/rpc/src/text.ts', 'Function.prototype.toString.call(work);'],
  ['no-add-abort-listener', 'packages/rpc/src/abort.ts', "import { addAbortListener } from 'node:events';"],
  ['no-add-abort-listener', 'packages/pool/src/abort.ts', 'events.addAbortListener(signal, work);'],
  ['no-child-process', 'packages/sara/src/spawn.ts', "import { spawn } from 'node:child_process';"],
  ['no-child-process', 'packages/runtime/src/spawn.ts', "import { spawn } from 'node:child_process';"],
  ['no-child-process', 'packages/jobs/src/late-spawn.ts', "await import('child_process');"],
  ['no-child-process', 'packages/cli/src/required-spawn.ts', "require('node:child_process');"],
  ['no-restricted-properties', 'test/poll.test.ts', 'expect.poll(work);'],
  ['no-restricted-properties', 'test/wait.heavy.test.ts', 'vi.waitFor(work);'],
  ['no-polling-loop', 'test/loop.system.test.ts', 'while (isBusy) sleep(5);'],
  ['no-real-duration', 'packages/pool-engine/test/duration.test.ts', 'expect(performance.now() - startMs);'],
  ['max-lines', 'packages/cli/src/long-file.ts', statements(401)],
  ['max-lines', 'packages/transport/src/tcp/tcp-association.ts', statements(601)],
  ['max-lines-per-function', 'packages/cli/src/long-function.ts', `function long() {\n${statements(69)}}`],
  // These show that the standard rules reach each kind of file.
  ['no-floating-promises', 'test/promise.test.ts', 'Promise.resolve();'],
  ['no-unused-vars', 'scripts/unused.ts', 'export function work(_input: string): void {}'],
  ['no-explicit-any', 'examples/chat/page/any.tsx', 'export type Anything = any;'],
  ['no-var', 'deploy/var.mjs', 'var count = 0;'],
] as const;

const files = {
  'node_modules/@types/node/index.d.ts': '', // tsconfig.json requires it
  ...Object.fromEntries(plants.map(([, file, text]) => [file, text])),
};
const { diagnostics } = lintPlanted(files, 'oxlint', ['--format', 'json']) as {
  diagnostics: { filename: string; code: string; severity: string }[];
};

test.each(plants)('%s rejects %s', (rule, file) => {
  const errors = diagnostics.filter(({ filename, severity }) => filename === file && severity === 'error');
  expect(errors.map(({ code }) => code).join()).toContain(`(${rule})`);
});
