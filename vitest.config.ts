import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

/** `npm run test:slow` runs what would make `npm test` longer than two minutes. */
const slowTests = ['packages/*/test/**/*.slow.test.ts', 'scripts/**/*.slow.test.ts'];

export default defineConfig(({ mode }) => ({
  ssr: { resolve: { conditions: ['@rserpool/source'] } },
  resolve: { conditions: ['@rserpool/source'] },
  test: {
    include: mode === 'slow' ? slowTests : ['packages/*/test/**/*.test.ts', 'scripts/**/*.test.ts'],
    exclude: mode === 'slow' ? [] : [...slowTests, '**/node_modules/**'],
    setupFiles: ['scripts/property-tests.ts'],
    isolate: false, // loading the sources anew for each file would take most of the time
    maxWorkers: 2 * availableParallelism(), // many tests wait for other processes
    fileParallelism: mode !== 'slow', // those watch frames and takeovers within a third of a second
    testTimeout: 120_000, // only ends what hangs: a busy machine is slow, and CI draws more inputs
    hookTimeout: 120_000, // removing a few node_modules can take over the default 10 s
    experimental: { fsModuleCache: true }, // compiled sources stay between runs
    coverage: { include: ['packages/*/src/**/*.ts'] },
  },
}));
