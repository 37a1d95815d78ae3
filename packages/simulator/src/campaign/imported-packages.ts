import { cpSync, existsSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

/** Captures the name of the package. */
const imports = /\b(?:from|import|require)\s*\(?\s*['"]((?:@[\w.-]+\/)?\w[\w.-]*)[/'"]/g;

/** Copies the packages that these files import into `folder/node_modules`, so that they work on a machine without them. */
export function copyImportedPackages(files: ReadonlyMap<string, Buffer>, folder: string): void {
  const wanted = [...files].flatMap(([path, code]) =>
    Array.from(code.toString().matchAll(imports), ([, name = '']) => [name, path] as const),
  );
  copyPackages(wanted, folder, new Map());
}

/**
 * Each package gets its dependencies below it, unless Node would find the same copy further up.
 * @param visible the sources of the packages that can be imported from the folder already, by name
 */
function copyPackages(
  wanted: readonly (readonly [name: string, importer: string])[],
  folder: string,
  visible: ReadonlyMap<string, string>,
): void {
  const sources = new Map<string, string>();
  for (const [name, importer] of wanted) {
    const source = packageFolder(name, importer);
    if (source !== undefined && source !== visible.get(name)) sources.set(name, source);
  }
  for (const [name, source] of sources) {
    const [copy, manifest] = [join(folder, 'node_modules', name), join(source, 'package.json')];
    const filter = (path: string): boolean => path !== join(source, 'node_modules');
    cpSync(source, copy, { recursive: true, dereference: true, filter });
    const { dependencies, peerDependencies } = JSON.parse(readFileSync(manifest, 'utf8')) as Partial<
      Record<string, object>
    >;
    const names = Object.keys({ ...dependencies, ...peerDependencies });
    copyPackages(
      names.map((each) => [each, manifest]),
      copy,
      new Map([...visible, ...sources]),
    );
  }
}

/** Undefined for a module of Node, and for a name in a comment or a string. */
function packageFolder(name: string, importer: string): string | undefined {
  const folders = createRequire(importer).resolve.paths(name) ?? [];
  const found = folders
    .map((each) => join(each, name))
    .find((each) => existsSync(join(each, 'package.json')));
  return found === undefined ? undefined : realpathSync(found);
}
