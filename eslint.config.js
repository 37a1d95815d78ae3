import tseslint from 'typescript-eslint';

const engineGlobals = ['Date', 'setTimeout', 'setInterval', 'setImmediate', 'performance', 'crypto'];
const fakeableGlobals = ['Timeout', 'Interval', 'Immediate']
  .flatMap((kind) => [`set${kind}`, `clear${kind}`])
  .concat('performance', 'queueMicrotask');
const takeRealTime = 'Take it from real-time.ts, which @rserpool/transport exports.';
const waitWithUntil = 'Wait with `until` of @rserpool/testkit/until.';

export default tseslint.config(
  { ignores: ['**/dist/', '**/coverage/', '**/.work/', '.dependency-cruiser.cjs'] },
  {
    files: ['**/*.ts', '**/*.tsx'],
    extends: [...tseslint.configs.strict, ...tseslint.configs.stylistic], // .oxlintrc.json has the rules that need types
    rules: {
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      'max-lines': ['error', { max: 400, skipBlankLines: true, skipComments: true }],
      'max-lines-per-function': ['error', { max: 70, skipBlankLines: true, skipComments: true }],
    },
  },
  {
    // The library must keep running while an application's test fakes the timers.
    files: ['packages/{sctp,transport,rserpool}/src/**'],
    ignores: ['**/real-time.ts', 'packages/rserpool/src/browser/**'],
    rules: {
      'no-restricted-globals': ['error', ...fakeableGlobals.map((name) => ({ name, message: takeRealTime }))],
      'no-restricted-properties': [
        'error',
        { object: 'process', property: 'nextTick', message: takeRealTime },
      ],
      'no-restricted-imports': [
        'error',
        ...['node:timers', 'node:timers/promises'].map((name) => ({ name, message: takeRealTime })),
      ],
    },
  },
  {
    // Engines know no clock, no randomness and no I/O but their host's (ARCHITECTURE.md).
    files: [
      'packages/wire/src/**',
      'packages/core/src/**',
      'packages/world/src/**',
      'packages/sctp/src/{port,packet,chunks,parameters,causes,association,endpoint,extensions}/**',
    ],
    rules: {
      'no-restricted-globals': ['error', ...engineGlobals],
      'no-restricted-properties': ['error', { object: 'Math', property: 'random' }],
    },
  },
  {
    // Guesses from a function's source text are frozen, since each refinement gives some program another meaning.
    files: ['packages/*/src/**'],
    ignores: ['packages/*/src/compatibility/**'],
    rules: {
      'no-restricted-syntax': [
        'error',
        ...[
          'MemberExpression[property.name="toString"][object.object.name="Function"]',
          'ImportDeclaration[source.value=/source-text/] > ImportSpecifier[imported.name="sourceOf"]',
          'ImportDeclaration[source.value=/source-tokens/]',
        ].map((selector) => ({
          selector,
          message: 'Only compatibility/ reads the source of functions. Add an option.',
        })),
      ],
    },
  },
  {
    files: ['packages/*/test/**/*.ts', 'bench/**/*.ts', 'test/lab/scenarios/*.ts'],
    rules: { 'max-lines-per-function': 'off' },
  },
  {
    // The tests of the gate must pass however slowly they run (test/README.md).
    files: ['**/*.test.ts'],
    ignores: ['**/*.slow.test.ts'],
    rules: {
      'no-restricted-properties': [
        'error',
        ...['expect.poll', 'vi.waitFor', 'vi.waitUntil'].map((name) => {
          const [object, property] = name.split('.');
          return { object, property, message: waitWithUntil };
        }),
      ],
      'no-restricted-syntax': [
        'error',
        {
          selector:
            ':matches(WhileStatement, DoWhileStatement) CallExpression[callee.name=/^(setTimeout|sleep)$/]',
          message: waitWithUntil,
        },
        {
          selector:
            'BinaryExpression[operator="-"] > CallExpression.left[callee.property.name="now"][callee.object.name=/^(Date|performance)$/]',
          message: 'Measure virtual time, or move the test to a *.slow.test.ts.',
        },
      ],
    },
  },
);
