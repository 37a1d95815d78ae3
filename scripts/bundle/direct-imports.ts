// Rewrites each import within the workspace to name the file that declares the imported value.
//
// esbuild splits code by files: an entry gets each file that it can reach through imports, if any entry needs that file. Through a barrel
// file, such as index.ts, every entry would reach a whole package. `rserpool/rpc/handler` would then load 2.1 MB instead of 0.8.
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Plugin, PluginBuild } from 'esbuild';

/** These rely on the formatting by Prettier. A statement that they miss stays as it is. */
const namedStatements = /^(import|export) \{([^}]*)\} from '([^']+)';/gm;
const starStatements = /^export \* from '([^']+)';/gm;
const sideEffectStatements = /^import '([^']+)';/gm;
const comments = /\/\*[^]*?\*\/|\/\/.*/g;

interface Declaration {
  readonly file: string;
  readonly name: string;
}

export function isWorkspaceImport(specifier: string): boolean {
  return /^(\.|@rserpool\/)/.test(specifier);
}

export function directImports(): Plugin {
  return {
    name: 'direct-imports',
    setup(build) {
      const declarations = new Declarations(build);
      build.onLoad({ filter: /\.ts$/ }, async ({ path }) => ({
        contents: await withDirectImports(path, declarations),
        loader: 'ts',
      }));
    },
  };
}

async function withDirectImports(file: string, declarations: Declarations): Promise<string> {
  let source = readFileSync(file, 'utf8');
  for (const [statement, specifier = ''] of source.matchAll(sideEffectStatements))
    if (isWorkspaceImport(specifier))
      throw new Error(`${file}: the bundle would lose "${statement}". Import a function, and call it.`);
  for (const [statement, keyword, list = '', specifier = ''] of source.matchAll(namedStatements)) {
    if (!isWorkspaceImport(specifier)) continue;
    const target = await declarations.resolve(specifier, file);
    let direct = '';
    for (const { name, alias } of valuesIn(list)) {
      const found = (await declarations.find(name, target)) ?? { file: target, name };
      direct += `${keyword} { ${found.name} as ${alias} } from ${JSON.stringify(found.file)};`;
    }
    source = source.replace(statement, () => direct);
  }
  return source;
}

/** @param list such as `a, b as c, type D` */
function valuesIn(list: string): { name: string; alias: string }[] {
  return list
    .replace(comments, '')
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '' && !item.startsWith('type '))
    .map((item) => {
      const [name = '', alias = name] = item.split(' as ');
      return { name, alias };
    });
}

/** The exports of one file. */
interface Exports {
  /** By their exported name: those that come from another file of the workspace. */
  readonly forwarded: ReadonlyMap<string, Declaration>;
  /** The files of its `export *` statements. */
  readonly starFiles: readonly string[];
}

/** Follows exported names through barrel files. */
class Declarations {
  readonly #build: PluginBuild;
  readonly #files = new Map<string, Promise<string>>();
  readonly #exports = new Map<string, Promise<Exports>>();
  readonly #exportedNames = new Map<string, Promise<string[]>>();

  constructor(build: PluginBuild) {
    this.#build = build;
  }

  resolve(specifier: string, importer: string): Promise<string> {
    const resolveDir = dirname(importer);
    return cached(this.#files, `${resolveDir} ${specifier}`, async () => {
      const { path, errors } = await this.#build.resolve(specifier, { kind: 'import-statement', resolveDir });
      if (errors.length > 0) throw new Error(`${importer}: cannot resolve '${specifier}'`);
      return path;
    });
  }

  /** Where a name that a file exports is declared. Undefined if no other file has it. */
  async find(name: string, file: string): Promise<Declaration | undefined> {
    const { forwarded, starFiles } = await cached(this.#exports, file, () => this.#readExports(file));
    const next = forwarded.get(name);
    if (next !== undefined) return (await this.find(next.name, next.file)) ?? next;
    // A file's own declaration hides the same name behind a star.
    if (starFiles.length === 0 || (await this.#exportsWithoutStars(name, file))) return undefined;
    for (const starFile of starFiles) {
      const found = await this.find(name, starFile);
      if (found !== undefined) return found;
      if (await this.#exportsWithoutStars(name, starFile)) return { file: starFile, name };
    }
    return undefined;
  }

  async #readExports(file: string): Promise<Exports> {
    const source = readFileSync(file, 'utf8');
    const forwarded = new Map<string, Declaration>();
    for (const [, keyword, list = '', specifier = ''] of source.matchAll(namedStatements)) {
      if (keyword !== 'export' || !isWorkspaceImport(specifier)) continue;
      const target = await this.resolve(specifier, file);
      for (const { name, alias } of valuesIn(list)) forwarded.set(alias, { file: target, name });
    }
    const stars = Array.from(source.matchAll(starStatements), ([, specifier = '']) => specifier);
    const starFiles = stars.filter(isWorkspaceImport).map((specifier) => this.resolve(specifier, file));
    return { forwarded, starFiles: await Promise.all(starFiles) };
  }

  async #exportsWithoutStars(name: string, file: string): Promise<boolean> {
    const names = await cached(this.#exportedNames, file, async () => {
      const options = { format: 'esm', metafile: true, write: false } as const;
      const { metafile } = await this.#build.esbuild.build({ ...options, entryPoints: [file] });
      return Object.values(metafile.outputs).flatMap(({ exports }) => exports);
    });
    return names.includes(name);
  }
}

function cached<Value>(cache: Map<string, Value>, key: string, compute: () => Value): Value {
  const value = cache.get(key) ?? compute();
  cache.set(key, value);
  return value;
}
