import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import type { Entry } from './report.ts';

/** Of the packages that users install, members and arguments count too; of the others, the exported names. */
const published = new Set(['rserpool', '@rserpool/sctp', '@rserpool/opentelemetry']);

interface Manifest {
  readonly name: string;
  readonly exports?: Readonly<Record<string, { readonly types?: string }>>;
}

/** What the declarations of a built work tree export, as the compiler sees them. */
export function typeSurface(root: string): Entry[] {
  const modules = readdirSync(join(root, 'packages')).flatMap((folder) => {
    const manifest = join(root, 'packages', folder, 'package.json');
    if (!existsSync(manifest)) return [];
    const { name, exports = {} } = JSON.parse(readFileSync(manifest, 'utf8')) as Manifest;
    return Object.entries(exports).flatMap(([path, { types }]) =>
      types === undefined
        ? []
        : [
            {
              name: name + path.slice(1),
              file: join(manifest, '..', types),
              isPublished: published.has(name),
            },
          ],
    );
  });
  const options = { module: ts.ModuleKind.NodeNext, strict: true, lib: ['lib.es2023.d.ts'], types: ['node'] };
  const program = ts.createProgram(
    modules.map(({ file }) => file),
    options,
  );
  const checker = program.getTypeChecker();
  return modules.flatMap(({ name, file, isPublished }) => {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is missing: npm run build comes first`);
    const values = checker.getTypeOfSymbol(module);
    return checker.getExportsOfModule(module).flatMap((exported): Entry[] => {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const meanings = new Map<string, ts.Type>();
      if (values.getProperty(exported.name)) meanings.set('value', checker.getTypeOfSymbol(symbol));
      if (symbol.flags & ts.SymbolFlags.Type) meanings.set('type', checker.getDeclaredTypeOfSymbol(symbol));
      return [...meanings].flatMap(([kind, type]) => [
        [`${name} ${kind}s`, exported.name],
        ...(isPublished ? uses(checker, type) : []).map((use): Entry => [
          `${name} ${kind} ${exported.name}`,
          use,
        ]),
      ]);
    });
  });
}

/** The ways to use a type, written so that a compatible change only adds some. */
function uses(checker: ts.TypeChecker, type: ts.Type): string[] {
  if (type.isUnion()) return type.types.flatMap((one) => uses(checker, one));
  const members = type
    .getProperties()
    .filter(isPublic)
    .flatMap((member) => [
      member.name,
      ...(member.flags & ts.SymbolFlags.Optional ? [`${member.name}?`] : []),
      ...forms(checker.getTypeOfSymbol(member)).map((form) => member.name + form),
    ]);
  return [...forms(type), ...members];
}

/** `=text` for each text that it can be, and `(2)` for each number of arguments that it takes. */
function forms(type: ts.Type): string[] {
  if (type.isUnion()) return type.types.flatMap(forms);
  if (type.isStringLiteral()) return [`=${encodeURI(type.value)}`];
  return [...type.getCallSignatures(), ...type.getConstructSignatures()].flatMap(({ declaration }) => {
    if (declaration === undefined || ts.isJSDocSignature(declaration)) return ['(0)'];
    if (!isOurPublic(declaration)) return [];
    const { parameters } = declaration;
    const least = parameters.filter((one) => !one.questionToken && !one.dotDotDotToken).length;
    return Array.from({ length: parameters.length - least + 1 }, (_, more) => `(${least + more})`);
  });
}

function isPublic({ name, declarations = [] }: ts.Symbol): boolean {
  return !/^(#|__@|\d|prototype$)/.test(name) && declarations.every(isOurPublic);
}

function isOurPublic(declaration: ts.Declaration): boolean {
  return (
    !declaration.getSourceFile().fileName.includes('/node_modules/') &&
    (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private) === 0 &&
    !ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === 'internal')
  );
}
