// Reads the members of the library's exported types, with their comments, from the source.
import ts from 'typescript';
import { entryPointsOf } from '../entry-points.ts';

export interface Member {
  readonly name: string;
  /** Types that inherit a member share its declaration. */
  readonly declaration: ts.Declaration;
  /** Of a method: its parameters and result. */
  readonly type: string;
  readonly isRequired: boolean;
  /** Markdown, with each paragraph or item of a list in one line. */
  readonly comment: string;
}

const longestSpeltType = 120;
const sourceFiles = new Map(entryPointsOf('rserpool').map((entry) => [entry.specifier, entry.sourceFile]));
const mainEntries = ['rserpool/rpc', 'rserpool'];
const program = ts.createProgram([...sourceFiles.values()], {
  module: ts.ModuleKind.NodeNext,
  customConditions: ['@rserpool/source'],
  types: ['node'],
  strict: true,
});
const checker = program.getTypeChecker();

function exportOf(entry: string, name: string): ts.Symbol | undefined {
  const source = program.getSourceFile(sourceFiles.get(entry) ?? '');
  const library = source && checker.getSymbolAtLocation(source);
  return library && checker.tryGetMemberInModuleExports(name, library);
}

/** The public members, in the order of the source. */
export function membersOf(typeName: string, entry?: string): Member[] {
  const entries = entry === undefined ? mainEntries : [entry];
  const [exported] = entries.flatMap((candidate) => exportOf(candidate, typeName) ?? []);
  if (exported === undefined) throw new Error(`the library exports no type ${typeName}`);
  return checker
    .getDeclaredTypeOfSymbol(exported)
    .getProperties()
    .flatMap((symbol) => {
      const declaration = symbol.declarations?.[0];
      if (declaration === undefined || !isPublic(symbol, declaration)) return [];
      return {
        name: symbol.name,
        declaration,
        type: typeOf(symbol, declaration),
        isRequired: (symbol.flags & ts.SymbolFlags.Optional) === 0,
        comment: commentOf(symbol),
      };
    })
    .sort((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1));
}

/** The compiler's own order of the members of a `Pick` depends on what it has read before. */
function placeOf({ declaration }: Member): string {
  return `${declaration.getSourceFile().fileName} ${String(declaration.pos).padStart(7)}`;
}

function isPublic(symbol: ts.Symbol, declaration: ts.Declaration): boolean {
  const isInternal = symbol.getJsDocTags().some(({ name }) => name === 'internal' || name === 'hidden');
  const isOfNode = /[\\/]node_modules[\\/](@types|typescript)[\\/]/.test(
    declaration.getSourceFile().fileName,
  );
  return /^[a-z]/.test(symbol.name) && !isInternal && !isOfNode;
}

function typeOf(symbol: ts.Symbol, declaration: ts.Declaration): string {
  const type = checker.getNonNullableType(checker.getTypeOfSymbol(symbol));
  const written = ts.isPropertySignature(declaration) ? declaration.type?.getText() : undefined;
  const name = written?.replace(/ \| undefined$/, '');
  // A name such as `Log` says less than the function or the choices that it stands for.
  const isAlias = /^\w+$/.test(name ?? '') && (type.isUnion() || type.getCallSignatures().length > 0);
  const spelt = textOf(type, ts.TypeFormatFlags.InTypeAlias);
  const text =
    isAlias && spelt.length <= longestSpeltType ? spelt : (name ?? textOf(checker.getTypeOfSymbol(symbol)));
  return text
    .replace(/<ArrayBufferLike>|<unknown, object>|, undefined, any(?=>)/g, '')
    .replaceAll('readonly ', '')
    .replace(/^\((\(.*)\)$/, '$1')
    .replace(/\s+/g, ' ');
}

function textOf(type: ts.Type, flag = ts.TypeFormatFlags.None): string {
  const { NoTruncation, UseSingleQuotesForStringLiteralType } = ts.TypeFormatFlags;
  return checker.typeToString(type, undefined, flag | NoTruncation | UseSingleQuotesForStringLiteralType);
}

function commentOf(symbol: ts.Symbol): string {
  const tags = symbol.getJsDocTags().map(({ name, text }) => {
    const [first = '', ...rest] = ts.displayPartsToString(text).split(' ');
    return name === 'param' ? `\`${first}\`: ${rest.join(' ')}` : '';
  });
  return [ts.displayPartsToString(symbol.getDocumentationComment(checker)), ...tags]
    .join(' ')
    .replace(/\{@link (\S+?) ?\}/g, '`$1`')
    .split(/\n\s*\n/)
    .map((paragraph) => paragraph.replace(/\s*\n(?!- )\s*| {2,}/g, ' ').trim())
    .join('\n\n');
}
