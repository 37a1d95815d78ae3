// SCTP's exports reach declarations that it does not export, such as ControlBlock through SctpExtension. Programs can use their
// members, so those that were released must stay, and no others may join them.
import ts from 'typescript';
import {
  isSctpDeclarationFile,
  publishedDeclarations,
} from '../../scripts/npm-packages/published-declarations.ts';
import { compile, isForeign, type Module, moduleSymbol } from './declarations.ts';
import { type Entry, reportText, without } from './report.ts';

const addedAdvice = `New in SCTP's published types, although not exported. Make each new member private, or mark it /** @internal */,
which keeps it out of the packages. Do the same with the member that refers to a new declaration, or export the
declaration if users need it:`;

const goneAdvice = `Gone from SCTP's published types. A release has published these, so restore them, or remove their @internal:`;

/**
 * Compares what the packed modules of a built work tree reach with what was released.
 * @param released the entries of sctp-internals.txt
 * @returns a text for each kind of difference
 */
export function sctpInternalsProblems(modules: readonly Module[], released: readonly Entry[]): string[] {
  const { exported, internal } = reachedEntries(modules.filter(({ isPacked }) => isPacked));
  const added = without(internal, released);
  const gone = without(released, [...internal, ...exported]);
  return [
    ...(added.length > 0 ? [`${addedAdvice}\n${reportText(added)}`] : []),
    ...(gone.length > 0 ? [`${goneAdvice}\n${reportText(gone)}`] : []),
  ];
}

/** The declarations of SCTP that the modules' exports refer to, directly or not, with their members. */
function reachedEntries(modules: readonly Module[]): Record<'exported' | 'internal', Entry[]> {
  const files = modules.map(({ file }) => file);
  const program = compile(files, (path) =>
    isSctpDeclarationFile(path) ? publishedDeclarations(path) : undefined,
  );
  const checker = program.getTypeChecker();
  const resolved = (symbol: ts.Symbol): ts.Symbol =>
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const exports = new Set(
    files.flatMap((file) => checker.getExportsOfModule(moduleSymbol(program, file)).map(resolved)),
  );

  const entries = { exported: [] as Entry[], internal: [] as Entry[] };
  const reached = new Set(exports); // grows during the loop
  for (const symbol of reached) {
    const isExported = exports.has(symbol);
    for (const declaration of symbol.declarations?.filter(isOurTopLevel) ?? []) {
      const nodes = usableNodes(declaration, isExported);
      for (const name of nodes.filter(ts.isIdentifier)) {
        const target = checker.getSymbolAtLocation(name);
        if (target !== undefined) reached.add(resolved(target));
      }
      if (isSctpDeclarationFile(declaration.getSourceFile().fileName))
        entries[isExported ? 'exported' : 'internal'].push(...entriesOf(symbol.name, nodes));
    }
  }
  return entries;
}

function isOurTopLevel(declaration: ts.Declaration): boolean {
  if (ts.isSourceFile(declaration)) return false;
  const isTopLevel = ts.isSourceFile(declaration.parent) || ts.isVariableDeclaration(declaration);
  return isTopLevel && !isForeign(declaration.getSourceFile().fileName);
}

/** A node and all below it, without private members. Programs cannot call the constructor of a class that is not exported. */
function usableNodes(node: ts.Node, isExported: boolean): ts.Node[] {
  if (ts.isClassElement(node) && isPrivate(node)) return [];
  if (ts.isConstructorDeclaration(node) && !isExported) return [];
  const nodes = [node];
  node.forEachChild((child) => void nodes.push(...usableNodes(child, isExported)));
  return nodes;
}

function isPrivate(member: ts.ClassElement): boolean {
  const hasPrivateName = member.name !== undefined && ts.isPrivateIdentifier(member.name);
  return hasPrivateName || (ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Private) !== 0;
}

function entriesOf(owner: string, nodes: readonly ts.Node[]): Entry[] {
  const members = nodes.filter((node) => ts.isClassElement(node) || ts.isTypeElement(node));
  const names = members.flatMap(({ name }) => name?.getText() ?? []);
  return [['declarations', owner], ...names.map((name): Entry => [owner, name])];
}
