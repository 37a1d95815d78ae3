// The published types reach internal members and classes, so each of those members would become a promise to users.
import { readFileSync } from 'node:fs';
import ts from 'typescript';

/**
 * Reads a declaration file as users get it. It loses its members with the tag `internal`. The compiler's option
 * `stripInternal` would also hide them from the other packages of the workspace.
 */
export function publishedDeclarations(path: string): string {
  const text = readFileSync(path, 'utf8');
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  return unpublishedMembers(source).reduceRight(
    (rest, { pos, end }) => rest.slice(0, pos) + rest.slice(end),
    text,
  );
}

/** In the order of the text. */
function unpublishedMembers(node: ts.Node): ts.Node[] {
  if (isUnpublished(node)) return [node];
  return node.getChildren().flatMap(unpublishedMembers);
}

function isUnpublished(node: ts.Node): boolean {
  if (!ts.isClassElement(node) && !ts.isTypeElement(node)) return false;
  // Such a member exists only in types: `connect<typeof server>` infers its methods from '~api'.
  const isTypeTag =
    node.name !== undefined && ts.isStringLiteral(node.name) && node.name.text.startsWith('~');
  return !isTypeTag && ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal');
}
