import { spawnSync } from 'node:child_process';
import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, expect, test } from 'vitest';
import { entryPointsOf, publishedPackages } from '../../../scripts/entry-points.ts';
import { copyPackedPackages } from '../../support/packed-library.ts';

const tools = join(import.meta.dirname, '../../../node_modules');
const project = mkdtempSync(join(tmpdir(), 'rserpool-internal-members-'));
afterAll(() => rmSync(project, { recursive: true }));
const modules = join(project, 'node_modules');
mkdirSync(join(modules, '@rserpool'), { recursive: true });
copyPackedPackages(join(modules, '@rserpool'));
renameSync(join(modules, '@rserpool/rserpool'), join(modules, 'rserpool'));

function internalMembersIn(node: ts.Node): string[] {
  const isMember = ts.isClassElement(node) || ts.isTypeElement(node);
  if (isMember && ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal'))
    return [node.name?.getText() ?? node.getText()];
  return node.getChildren().flatMap(internalMembersIn);
}

test("no published declaration has an internal member, except the tag from which clients infer a server's methods", () => {
  const members = globSync('**/*.d.{cts,ts}', { cwd: modules }).flatMap((path) =>
    internalMembersIn(
      ts.createSourceFile(path, readFileSync(join(modules, path), 'utf8'), ts.ScriptTarget.Latest, true),
    ),
  );
  expect(new Set(members)).toEqual(new Set(["'~api'"]));
});

const uses = `
  import type { Session } from 'rserpool';
  import { serve } from 'rserpool/rpc';
  import { connect } from 'rserpool/rpc/browser';
  import { handler } from 'rserpool/rpc/handler';

  // @ts-expect-error it is internal
  export const close = (session: Session) => session.closeWithoutReport();

  const shop = { price: (sku: string) => sku.length, hidden: () => 0 };
  const server = serve('shop', shop, { methods: ['price'] });
  const route = handler(shop, { pool: 'shop', methods: ['price'] });
  export const prices: Promise<number>[] = [connect<typeof server>('/').price('tea'), connect<typeof route>('/').price('tea')];`;

test('the types of all entry points compile without skipLibCheck', () => {
  for (const peer of ['@opentelemetry', '@types', 'vega', 'vega-lite'])
    symlinkSync(join(tools, peer), join(modules, peer), 'junction');
  const imports = publishedPackages
    .flatMap((name) => entryPointsOf(name))
    .map(({ specifier }, index) => `export * as entry${index} from '${specifier}';`);
  const sources = ['program.mts', 'program.cts'];
  for (const source of sources) writeFileSync(join(project, source), [...imports, uses].join('\n'));
  const options = ['--strict', '--noEmit', '--module', 'nodenext', '--types', 'node'];
  const compiler = join(tools, 'typescript-native/bin/tsc');
  expect(
    spawnSync(process.execPath, [compiler, ...options, ...sources], { cwd: project, encoding: 'utf8' }),
  ).toMatchObject({ status: 0, stdout: '' });
});
