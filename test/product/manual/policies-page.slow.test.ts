// Compiles the policy that docs/rserpool/custom-policies.md shows in TypeScript, and runs it with the packed package.
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { cleanUp, current, runNode, temporaryFolder } from '../../releases/project.ts';

const { root } = current;
afterAll(cleanUp);

test('the policy compiles, and spreads a burst by capacity', async () => {
  const project = temporaryFolder();
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(join(root, 'dist/npm/rserpool'), join(project, 'node_modules/rserpool'));
  symlinkSync(join(root, 'node_modules/@types'), join(project, 'node_modules/@types'));
  const page = readFileSync(join(root, 'docs/rserpool/custom-policies.md'), 'utf8');
  writeFileSync(
    join(project, 'counted.mts'),
    /```ts\n(import type \{ PolicyMember[^]*?)```/.exec(page)?.[1] ?? '',
  );
  const compiler = join(root, 'node_modules/typescript-native/bin/tsc');
  await runNode(project, compiler, ...'--strict --module nodenext --types node counted.mts'.split(' '));
  const script = `
    import { connect, Registrar, serve, silent } from 'rserpool/rpc';
    import policy from './counted.mjs';
    const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', policies: [policy], log: silent });
    const shared = { registrars: [registrar.asapAddress], log: silent };
    for (const capacity of [1, 2, 4]) await serve('P', { who: () => capacity }, { ...shared, methods: ['who'], policyModule: policy, capacity });
    const pool = connect('P', { ...shared, policies: [policy] });
    const answers = await Promise.all(Array.from({ length: 70 }, () => pool.who()));
    console.log(JSON.stringify([1, 2, 4].map((capacity) => answers.filter((each) => each === capacity).length)));
    process.exit();`;
  const counts = JSON.parse(await runNode(project, '--input-type=module', '-e', script)) as number[];
  expect(counts.map((count) => Math.round(count / 10))).toEqual([1, 2, 4]);
});
