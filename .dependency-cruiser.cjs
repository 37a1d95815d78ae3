// The direction of imports: a row of the table in ARCHITECTURE.md imports only rows above it.
const rows = [
  'wire',
  'pool-engine',
  'sctp',
  'transport',
  'virtual-network',
  'capture',
  'pool',
  'services',
  'sara',
  'jobs',
  'rpc-engine',
  'testkit',
  'rserpool',
  'opentelemetry',
  'gateway',
  'live-page',
  'simulator',
  'operations',
  'demo',
  'cli',
];

/** The only files that the packages without RPC may import from the packages that have it. */
const bridges =
  '^packages/(gateway/src/engines/balancer|live-page/src/(scene/cast|events|pictures|plain-words|view))\\.ts$';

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
      name: 'rserpool-without-rpc',
      severity: 'error',
      comment: 'these build on the package pool alone, and must not get RPC through another package either',
      from: { path: '^packages/(pool|services|sara|jobs|simulator|operations|demo)/src/' },
      to: {
        path: '^packages/(rpc-engine|testkit|rserpool|opentelemetry|gateway|live-page|cli)/',
        pathNot: bridges,
      },
    },
    {
      name: 'bridges-without-rpc',
      severity: 'error',
      comment: '`reachable` searches once for each pair of files, so it starts from only these few',
      from: { path: bridges },
      to: { path: '^packages/(rpc-engine|rserpool)/', reachable: true },
    },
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
      comment: 'the engines, the transports and the library depend on nothing from npm',
      from: {
        path: '^packages/(wire|pool-engine|sctp|virtual-network|transport|capture|pool|rpc-engine|rserpool)/src/',
      },
      to: { path: 'node_modules/' },
    },
    {
      name: 'engines-without-io',
      severity: 'error',
      from: {
        path: [
          '^packages/(wire|pool-engine|rpc-engine|capture|virtual-network)/src/',
          '^packages/jobs/src/engine/',
          '^packages/gateway/src/engines/',
          '^packages/sara/src/(sessions|protocols|admission|selection)/',
          '^packages/sara/src/(recovery/partner|recovery/address-claim|availability/server-health)',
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
    exclude: { path: '^examples/(05-run|chat|checkout|collector|react)/' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['@rserpool/source', 'import', 'default'],
    },
  },
};
