import ts from 'typescript';
import { compile, isForeign, isOffered, moduleSymbol } from './declarations.ts';
import type { Module } from './declarations.ts';
import type { Entry } from './report.ts';

/** What declarations export, as the compiler sees them. Members and the numbers of arguments count too. */
export function typeSurface(modules: readonly Module[]): Entry[] {
  const program = compile(modules.map(({ file }) => file));
  const checker = program.getTypeChecker();
  return modules.flatMap(({ name, file }) => {
    const module = moduleSymbol(program, file);
    const values = checker.getTypeOfSymbol(module);
    return checker.getExportsOfModule(module).flatMap((exported): Entry[] => {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const meanings = new Map<string, ts.Type>();
      if (values.getProperty(exported.name)) meanings.set('value', checker.getTypeOfSymbol(symbol));
      if (symbol.flags & ts.SymbolFlags.Type) meanings.set('type', checker.getDeclaredTypeOfSymbol(symbol));
      return [...meanings].flatMap(([kind, type]) => [
        [`${name} ${kind}s`, exported.name],
        ...uses(checker, type).map((use): Entry => [`${name} ${kind} ${exported.name}`, use]),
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
    .flatMap((member) => {
      const optional = member.flags & ts.SymbolFlags.Optional ? ['?'] : [];
      const all = ['', ...optional, ...forms(checker.getTypeOfSymbol(member))];
      return all.map((form) => encodeURI(member.name) + form);
    });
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
  return !isForeign(declaration.getSourceFile().fileName) && isOffered(declaration);
}
