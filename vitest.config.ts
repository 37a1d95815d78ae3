import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import type { TestProjectInlineConfiguration } from 'vitest/config';

/** `npm run test:slow` runs what would make `npm test` longer than two minutes. */
const slowTests = ['packages/*/test/**/*.slow.test.ts', 'test/**/*.slow.test.ts'];
const allTests = ['packages/*/test/**/*.test.ts', 'test/**/*.test.ts'];

/** The slow mode repeats the tests of these packages over TCP and over TLS: `npx vitest run --mode slow --project 'tls*'`. */
const socketTests = 'packages/{rserpool,services,opentelemetry}/test/**/*';
/** They choose their transports themselves, or expect the default's addresses. */
const testsOfOneTransport = [
  'packages/rserpool/test/{address,advertise,announce,bad-input,http-server,mistakes,probes}.test.ts',
  'packages/rserpool/test/{idle-connections,send-queue-limit,server-metrics,several-transports,transport-choice}.test.ts',
  'packages/rserpool/test/{call-source,calls-types}.slow.test.ts', // they use none
  'packages/rserpool/test/probes.slow.test.ts',
  'packages/rserpool/test/system/**',
  'packages/rserpool/test/*-versions.slow.test.ts', // release 6cb51ea1 reads no such variables
];

function project(name: string, test: TestProjectInlineConfiguration['test']): TestProjectInlineConfiguration {
  return {
    ssr: { resolve: { conditions: ['@rserpool/source'] } },
    resolve: { conditions: ['@rserpool/source'] },
    test: {
      name,
      setupFiles: ['test/property-tests.ts'],
      isolate: false, // loading the sources anew for each file would take most of the time
      maxWorkers: 2 * availableParallelism(), // many tests wait for other processes
      testTimeout: 120_000, // only ends what hangs: a busy machine is slow, and CI draws more inputs
      hookTimeout: 120_000, // removing a few node_modules can take over the default 10 s
      experimental: { fsModuleCache: true }, // compiled sources stay between runs
      ...test,
    },
  };
}

/** Slow tests run one at a time: they watch frames and takeovers within a third of a second. */
const oneAtATime = { fileParallelism: false, sequence: { groupOrder: 1 } };

/** @param env the library reads it, and so do the processes that a test starts */
function repeatedOver(transport: string, env: Record<string, string>): TestProjectInlineConfiguration[] {
  const exclude = [...testsOfOneTransport, '**/node_modules/**'];
  return [
    project(transport, { env, include: [`${socketTests}.test.ts`], exclude: [...exclude, ...slowTests] }),
    project(`${transport}-slow`, { env, include: [`${socketTests}.slow.test.ts`], exclude, ...oneAtATime }),
  ];
}

function newKeyFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-tests-'));
  const path = join(folder, 'keys.psk');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path, `tests:${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  return path;
}

export default defineConfig(({ mode }) => {
  const coverage = { include: ['packages/*/src/**/*.ts'] };
  const projects =
    mode === 'slow'
      ? [
          project('slow', { include: slowTests, ...oneAtATime }),
          ...repeatedOver('tcp', { RSERPOOL_TRANSPORT: 'tcp' }),
          ...repeatedOver('tls', { RSERPOOL_TLS_PSK_FILE: newKeyFile() }),
        ]
      : [project('fast', { include: allTests, exclude: [...slowTests, '**/node_modules/**'] })];
  return { test: { projects, coverage } };
});
