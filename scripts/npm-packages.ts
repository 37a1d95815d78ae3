// Writes into dist/npm what goes to npm: `rserpool`, the library and the command in one package, `@rserpool/sctp`, and `@rserpool/opentelemetry`.
// The first two need no other package: ARCHITECTURE.md says why. `npm run pack` builds before, and packs afterwards.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
// On Windows, some versions of cpSync and rmSync crash on paths outside ASCII (nodejs/node#54476, #56049).
import { cp, rm } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleBrowser, bundleLibrary, bundleSimulator } from './npm-packages/bundles.ts';
import { publishedDeclarations } from './npm-packages/published-declarations.ts';
import { author, repository, repositoryUrl } from './repository.ts';

interface Entry {
  readonly '@rserpool/source': string;
  readonly types: string;
}

/** An entry in the `exports` of a packed package. */
interface Conditions extends Readonly<Record<'module' | 'module-sync' | 'require' | 'default', string>> {
  readonly types: { readonly require: string; readonly default: string };
}

interface Manifest {
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, Entry>>;
}

const root = fileURLToPath(new URL('..', import.meta.url));
const packages = join(root, 'packages');
/** An argument names a new folder to write instead, for a check that runs beside the users of dist/npm. */
const newFolder = process.argv[2];
const output = newFolder ?? join(root, 'dist/npm');

if (repositoryUrl === undefined)
  console.log('package.json has no repository.url: the packages will not link to the manual');

if (newFolder === undefined) await rm(output, { recursive: true, force: true });
await writePackage('sctp');
await writePackage('opentelemetry');
// npm refuses to install ours beside a version outside these ranges, also for an optional peer. So they have no upper end, and koffi has
// none at all: the library works beside a project's own koffi 2, and only the system calls, which check it, need koffi 3.
const peerDependencies = { koffi: '*', vega: '>=5', 'vega-lite': '>=4' };
const optionalPeers = Object.keys(peerDependencies);
const rserpool = join(output, 'rserpool');
await writePackage('rserpool', {
  manifest: {
    sideEffects: true, // the command's bundle runs code when it is imported
    bin: { rserpool: 'bin/rserpool.js' },
    imports: { '#package.json': './package.json', '#live.html': './dist/live.html' },
    peerDependencies,
    peerDependenciesMeta: Object.fromEntries(optionalPeers.map((name) => [name, { optional: true }])),
  },
  entries: {
    './agent': { '@rserpool/source': '../gateway/src/agent.ts', types: '../gateway/dist/agent.d.ts' },
    './operations': {
      '@rserpool/source': '../operations/src/operations.ts',
      types: '../operations/dist/operations.d.ts',
    },
  },
  exports: {
    './simulator': publishEntry('simulator', join(packages, 'simulator/dist/index.d.ts'), rserpool),
  },
  threads: { 'element-agent-worker': join(packages, 'pool/src/pool-element/element-agent-worker.ts') },
});
await bundleSimulator(join(packages, 'simulator'), join(rserpool, 'dist'), optionalPeers);
await cp(join(packages, 'cli/bin'), join(rserpool, 'bin'), { recursive: true });
await cp(join(packages, 'cli/wireshark'), join(rserpool, 'wireshark'), { recursive: true });
await cp(join(packages, 'live-page/dist/live.html'), join(rserpool, 'dist/live.html'));
copyWithoutMaps(join(packages, 'cli/dist/bundle'), join(rserpool, 'dist/bundle'));

interface Additions {
  readonly manifest?: object;
  /** Parts of the library that live in other packages. */
  readonly entries?: Manifest['exports'];
  /** What is bundled apart from the library. */
  readonly exports?: Readonly<Record<string, Conditions>>;
  /** Further files to bundle, by name. */
  readonly threads?: Readonly<Record<string, string>>;
}

/** Writes a package of the workspace with all that it imports from others. */
async function writePackage(name: string, additions: Additions = {}): Promise<void> {
  const [from, to] = [join(packages, name), join(output, name)];
  const { exports, ...others } = readManifest(name);
  const entries: Record<string, string> = {};
  const published: Record<string, Conditions> = {};
  for (const [path, files] of Object.entries({ ...exports, ...additions.entries })) {
    if (path === './internal') continue; // only for the other packages of the workspace
    const entry = path === '.' ? 'index' : path.slice('./'.length).replaceAll('/', '-');
    const source = join(from, files['@rserpool/source']);
    // A page must not get the chunks that the other entries share, which import Node's modules.
    if (path.endsWith('/browser')) await bundleBrowser(entry, source, join(to, 'dist'));
    else entries[entry] = source;
    published[path] = publishEntry(entry, join(from, files.types), to);
  }
  const external = Object.keys(others.peerDependencies ?? {});
  await bundleLibrary(entries, additions.threads ?? {}, join(to, 'dist'), external);
  Object.assign(published, additions.exports);
  // TypeScript reads `types` and `typesVersions` instead of `exports` if `moduleResolution` is node10, the default for CommonJS.
  const { types, default: main } = published['.'] ?? {};
  const subpaths = Object.entries(published)
    .filter(([path]) => path !== '.')
    .map(([path, entry]) => [path.slice(2), [entry.types.default]] as const);
  const publishConfig = { access: 'public' };
  const bundled = { private: undefined, dependencies: undefined }; // JSON leaves them out
  const manifest = {
    ...others,
    ...bundled,
    author,
    repository,
    homepage: repositoryUrl,
    publishConfig,
    main,
    types: types?.default,
    typesVersions: subpaths.length === 0 ? undefined : { '*': Object.fromEntries(subpaths) },
    exports: { ...published, './package.json': './package.json' },
    ...additions.manifest,
  };
  writeFileSync(join(to, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  writeFileSync(join(to, 'README.md'), withWholeLinks(readFileSync(join(from, 'README.md'), 'utf8')));
  await cp(join(root, 'LICENSE'), join(to, 'LICENSE'));
  if (existsSync(join(root, 'NOTICE'))) await cp(join(root, 'NOTICE'), join(to, 'NOTICE'));
}

/** The command's source maps are larger than all of the library's, and no application's stack passes through the command. */
function copyWithoutMaps(from: string, to: string): void {
  mkdirSync(to);
  for (const name of readdirSync(from).filter((each) => !each.endsWith('.map')))
    writeFileSync(join(to, name), withoutMapComment(readFileSync(join(from, name), 'utf8')));
}

function withoutMapComment(code: string): string {
  return code.replace(/\/\/# sourceMappingURL=.*\n?$/, '');
}

/** Writes an entry's declarations. They exist once, as CommonJS, so that a program with both kinds of modules has each type once. */
function publishEntry(entry: string, declarations: string, folder: string): Conditions {
  const required = `./${slashed(folder, copyTypes(declarations, join(folder, 'types')))}`;
  const imported = required.replace(/\.cts$/, '.ts');
  writeFileSync(join(folder, imported), `export * from './${basename(required, '.d.cts')}.cjs';\n`);
  // Bundlers and Node take the ES module for `require` too, so that a process has each class once.
  return {
    types: { require: required, default: imported },
    module: `./dist/${entry}.js`,
    'module-sync': `./dist/${entry}.js`,
    require: `./dist/${entry}.cjs`,
    default: `./dist/${entry}.js`,
  };
}

/** A relative path as imports have it, also on Windows. */
function slashed(from: string, to: string): string {
  return relative(from, to).replaceAll(sep, '/');
}

function readManifest(name: string): Manifest {
  return JSON.parse(readFileSync(join(packages, name, 'package.json'), 'utf8')) as Manifest;
}

/** Copies declarations, and those that they import from the workspace. @returns the path of the copy */
function copyTypes(file: string, to: string): string {
  const copy = join(to, slashed(packages, file).replace('/dist/', '/').replace(/\.ts$/, '.cts'));
  if (existsSync(copy)) return copy;
  mkdirSync(dirname(copy), { recursive: true });
  writeFileSync(copy, ''); // some import each other
  const text = publishedDeclarations(file).replace(
    /(?<=from |import\()['"]([^'"]+)['"]/g,
    (whole, target: string) => {
      const imported = declarationsOf(target, file);
      if (imported === undefined) return whole;
      const path = slashed(dirname(copy), copyTypes(imported, to)).replace(/\.d\.cts$/, '.cjs');
      return `'${path.startsWith('.') ? path : `./${path}`}'`;
    },
  );
  writeFileSync(copy, withoutMapComment(text));
  return copy;
}

/** The file behind an import, unless it belongs to Node. */
function declarationsOf(target: string, importer: string): string | undefined {
  if (target.startsWith('.')) return join(dirname(importer), target.replace(/\.[jt]s$/, '.d.ts'));
  if (target === 'rserpool' && !importer.startsWith(join(packages, 'opentelemetry')))
    return join(packages, 'rserpool/dist/index.d.ts');
  const [, name, path = ''] = /^@rserpool\/([^/]+)(.*)$/.exec(target) ?? [];
  if (name === undefined) return undefined;
  return join(packages, name, readManifest(name).exports[`.${path}`]?.types ?? '');
}

/** A package has no other pages, so links into the repository need its address. Without one they become text. */
function withWholeLinks(page: string): string {
  // All packages are in `packages/NAME`.
  return page.replace(/\[([^\]]+)\]\(\.\.\/\.\.\/([^)]+)\)/g, (_, text: string, path: string) =>
    repositoryUrl === undefined
      ? `${text} (\`${path}\` in the repository)`
      : `[${text}](${repositoryUrl}/blob/HEAD/${path})`,
  );
}
