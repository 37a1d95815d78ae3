// The direction of imports: a row of the picture in ARCHITECTURE.md imports only rows above it.
const rows = [
  'wire',
  'core',
  'sctp',
  'transport',
  'world',
  'testkit',
  'capture',
  'rserpool',
  'opentelemetry',
  'services',
  'sara',
  'run',
  'gateway',
  'web',
  'simulator',
  'operations',
  'demo',
  'cli',
];

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    {
      name: 'no-circular',
      severity: 'error',
      comment: 'type-only cycles are allowed: they vanish when compiled',
      from: {},
      to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    },
    ...rows.slice(0, -1).map((row, index) => ({
      name: `${row}-imports-only-rows-above`,
      severity: 'error',
      from: { path: `^packages/${row}/src/` },
      to: { path: `^packages/(${rows.slice(index + 1).join('|')})/` },
    })),
    {
      name: 'sctp-stands-alone',
      severity: 'error',
      comment: 'SCTP is of use without RSerPool',
      from: { path: '^packages/sctp/src/' },
      to: { path: '^packages/(?!sctp/)' },
    },
    {
      name: 'dependency-free',
      severity: 'error',
      comment: 'wire, core, sctp, world, transport and the client library depend on nothing from npm',
      from: { path: '^packages/(wire|core|sctp|world|transport|capture|rserpool)/src/' },
      to: { path: 'node_modules/' },
    },
    {
      name: 'engines-without-io',
      severity: 'error',
      from: {
        path: [
          '^packages/(wire|core|capture|world)/src/',
          '^packages/run/src/jobs/',
          '^packages/gateway/src/engines/',
          '^packages/sara/src/(sessions|protocols|admission|selection)/',
          '^packages/sara/src/(recovery/partner|availability/server-health)',
          '^packages/sctp/src/(port|packet|chunks|parameters|causes|association|endpoint|extensions)/',
        ],
      },
      to: { dependencyTypes: ['core'] },
    },
    {
      name: 'sctp-association-below-endpoint',
      severity: 'error',
      from: { path: '^packages/sctp/src/(port|packet|chunks|parameters|causes|association|extensions)/' },
      to: { path: '^packages/sctp/src/endpoint/' },
    },
    { name: 'not-to-unresolvable', severity: 'error', from: {}, to: { couldNotResolve: true } },
  ],
  options: {
    // Rules see an import of a file that is not followed, but not of one that is excluded.
    doNotFollow: { path: '(^|/)(node_modules|dist)/' },
    exclude: { path: '^examples/(05-run|chat|checkout)/' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['@rserpool/source', 'import', 'default'],
    },
  },
};
