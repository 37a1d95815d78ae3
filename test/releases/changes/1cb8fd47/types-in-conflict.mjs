// The switch does not reach the compiler. Each module that 0.3.0 refuses is followed by its remedy.
import { compile } from './shared/types.mjs';

const reads = `import type { Call } from 'rserpool';
  export const left = ({ deadline }: Pick<Call, 'deadline'>): number => deadline;
  export const next = (call: Readonly<Call>): number => call.received + 1;`;
// This program of 0.3.0 is why the members cannot be plain numbers again.
const makes = `import type { Call } from 'rserpool';
  export const calls: Pick<Call, 'deadline'>[] = [{}, { deadline: undefined }];`;
compile({ reads, makes });
compile({
  declared: `${reads}
    declare module 'rserpool' { interface Call { readonly deadline: number; readonly received: number } }`,
});

const imports = `import { serve, type PoolElement } from 'rserpool'; import { trees } from './trees.js';`;
compile({
  trees: 'interface Tree { children: Tree[] } export const trees = { put(_: Tree) {} };',
  inferred: `${imports} export const server = await serve('p', trees);`,
  annotated: `${imports} export const server: PoolElement = await serve('p', trees);`,
});
