import { join } from 'node:path';
import ts from 'typescript';
import { compile, isOffered, moduleSymbol, modulesOf } from './declarations.ts';
import { TypeComparison } from './type-comparison.ts';

/** The types of `serve` and `connect` are computed from the user's handlers. So they are also compared for these. */
const samples = `
  import * as rpc from 'rserpool/rpc';
  import * as rpcBrowser from 'rserpool/rpc/browser';
  import { handler as rpcHandler } from 'rserpool/rpc/handler';
  import { testPool as rpcTestPool } from 'rserpool/rpc/testing';

  interface Values {
    text: string; flag?: boolean; nothing: null; big: bigint; date: Date; bytes: Uint8Array; buffer: ArrayBuffer;
    map: Map<string, Set<number>>; list: readonly Values[]; any: unknown;
  }
  declare class Order {
    values: Values;
    add(input: Values, call: rpc.Call<{ database: string }>): Promise<Values>;
    clear(): void;
    lines(from?: number): AsyncGenerator<string>;
    put(input: { name: string; parts: AsyncIterable<Uint8Array> }): number;
  }
  declare const greeter: { hello(name: string, call: rpc.Call): string };

  export const serve = { withClass: rpc.serve<typeof Order>, withObject: rpc.serve<typeof greeter> };
  export const connect = { withClass: rpc.connect<typeof Order>, withObject: rpc.connect<typeof greeter> };
  export const handler = { withClass: rpcHandler<typeof Order>, withObject: rpcHandler<typeof greeter> };
  export const page = { withClass: rpcBrowser.connect<typeof Order>, withObject: rpcBrowser.connect<typeof greeter> };
  export const testPool = rpcTestPool<typeof Order>;
  export declare function userTest(fakePool: rpc.Pool<typeof Order>, fakeCall: rpc.Call): void;
`;

/**
 * The first change in each export of a release that keeps a program from compiling against another work tree. Both must be built.
 * @param withdrawnMembers the names of members that may be gone
 */
export function brokenTypes(
  releaseRoot: string,
  root: string,
  withdrawnMembers: ReadonlySet<string> = new Set(),
): string[] {
  const samplesIn = (tree: string): string => join(tree, 'packages/rserpool/samples.ts');
  const present = modulesOf(root);
  const pairs = modulesOf(releaseRoot).flatMap(({ name, file: old }) => {
    const now = present.find((module) => module.name === name)?.file;
    return now === undefined ? [] : [{ name, old, now }]; // the report misses what is gone
  });
  pairs.push({ name: 'samples', old: samplesIn(releaseRoot), now: samplesIn(root) });
  const program = compile(
    pairs.flatMap(({ old, now }) => [old, now]),
    (path) => ([releaseRoot, root].map(samplesIn).includes(path) ? samples : undefined),
  );
  const checker = program.getTypeChecker();
  const comparison = new TypeComparison(checker, withdrawnMembers);
  const valuesOf = (file: string): ts.Type => checker.getTypeOfSymbol(moduleSymbol(program, file));
  const errors = program
    .getSemanticDiagnostics(program.getSourceFile(samplesIn(root)))
    .map(({ messageText }) => `samples: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`);
  const breaks = pairs.flatMap(({ name, old, now }) =>
    checker.getPropertiesOfType(valuesOf(old)).flatMap((value) => {
      const successor = valuesOf(now).getProperty(value.name);
      const { declarations = [] } =
        value.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(value) : value;
      if (successor === undefined || !declarations.every(isOffered)) return [];
      const found = comparison.compare(
        checker.getTypeOfSymbol(value),
        checker.getTypeOfSymbol(successor),
        'output',
      );
      return found === undefined ? [] : [`${name} ${value.name}${found}`];
    }),
  );
  return [...errors, ...breaks];
}
