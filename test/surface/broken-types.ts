import { join } from 'node:path';
import ts from 'typescript';
import { compile, isOffered, moduleSymbol, modulesOf } from './declarations.ts';
import { TypeComparison } from './type-comparison.ts';

/** The types of `serve` and `connect` are computed from the user's handlers. So they are also compared for these. */
const samples = `
  import * as library from 'rserpool';
  import { testPool as test } from 'rserpool/testing';

  interface Values {
    text: string; flag?: boolean; nothing: null; big: bigint; date: Date; bytes: Uint8Array; buffer: ArrayBuffer;
    map: Map<string, Set<number>>; list: readonly Values[]; any: unknown;
  }
  declare class Order {
    values: Values;
    add(input: Values, call: library.Call<{ database: string }>): Promise<Values>;
    clear(): void;
    lines(from?: number): AsyncGenerator<string>;
    put(input: { name: string; parts: AsyncIterable<Uint8Array> }): number;
  }
  declare const greeter: { hello(name: string, call: library.Call): string };

  export const serve = { withClass: library.serve<typeof Order>, withObject: library.serve<typeof greeter> };
  export const connect = { withClass: library.connect<typeof Order>, withObject: library.connect<typeof greeter> };
  export const testPool = test<typeof Order>;
  export declare function userTest(fakePool: library.Pool<typeof Order>, fakeCall: library.Call): void;
`;

/** The same for the entry points of `rserpool/rpc`, which releases have since 0.6.0. */
const rpcSamples = `
  import * as rpc from 'rserpool/rpc';
  import * as rpcBrowser from 'rserpool/rpc/browser';
  import { handler } from 'rserpool/rpc/handler';
  import { testPool as rpcTest } from 'rserpool/rpc/testing';

  declare class RpcOrder {
    values: Values;
    add(input: Values, call: rpc.Call<{ database: string }>): Promise<Values>;
    clear(): void;
    lines(from?: number): AsyncGenerator<string>;
    put(input: { name: string; parts: AsyncIterable<Uint8Array> }): number;
  }
  declare const rpcGreeter: { hello(name: string, call: rpc.Call): string };

  export const rpcServe = { withClass: rpc.serve<typeof RpcOrder>, withObject: rpc.serve<typeof rpcGreeter> };
  export const rpcConnect = { withClass: rpc.connect<typeof RpcOrder>, withObject: rpc.connect<typeof rpcGreeter> };
  export const rpcHandler = { withClass: handler<typeof RpcOrder>, withObject: handler<typeof rpcGreeter> };
  export const rpcPage = { withClass: rpcBrowser.connect<typeof RpcOrder>, withObject: rpcBrowser.connect<typeof rpcGreeter> };
  export const rpcTestPool = rpcTest<typeof RpcOrder>;
  export declare function rpcUserTest(fakePool: rpc.Pool<typeof RpcOrder>, fakeCall: rpc.Call): void;
`;

/** The first change in each export of a release that keeps a program from compiling against another work tree. Both must be built. */
export function brokenTypes(releaseRoot: string, root: string): string[] {
  const samplesIn = (tree: string): string => join(tree, 'packages/rserpool/samples.ts');
  const present = modulesOf(root);
  const pairs = modulesOf(releaseRoot).flatMap(({ name, file: old, isPacked }) => {
    const now = present.find((module) => module.name === name)?.file;
    return isPacked && now !== undefined ? [{ name, old, now }] : []; // the report misses what is gone
  });
  pairs.push({ name: 'samples', old: samplesIn(releaseRoot), now: samplesIn(root) });
  const source = pairs.some(({ name }) => name === 'rserpool/rpc') ? samples + rpcSamples : samples;
  const program = compile(
    pairs.flatMap(({ old, now }) => [old, now]),
    (path) => ([releaseRoot, root].map(samplesIn).includes(path) ? source : undefined),
  );
  const checker = program.getTypeChecker();
  const comparison = new TypeComparison(checker);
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
