// The published types of SCTP reach its internal classes, so each of their members would become a promise to users.
import { readFileSync } from 'node:fs';
import ts from 'typescript';

/** SCTP publishes a part of `runtime` as its own. */
const filesOfSctp = /[\\/]packages[\\/](sctp|runtime)[\\/]dist[\\/].+\.d\.ts$/;

/**
 * Reads a declaration file as users get it. SCTP's files lose their members with the tag `internal`. The compiler's option
 * `stripInternal` would also hide them from the other packages of the workspace.
 */
export function publishedDeclarations(path: string): string {
  const text = readFileSync(path, 'utf8');
  if (!filesOfSctp.test(path)) return text;
  const source = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  return unpublishedMembers(source).reduceRight(
    (rest, { pos, end }) => rest.slice(0, pos) + rest.slice(end),
    text,
  );
}

/** In the order of the text. */
function unpublishedMembers(node: ts.Node): ts.Node[] {
  if (ts.isClassElement(node) || ts.isTypeElement(node)) {
    if (ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')) return [node];
  }
  return node.getChildren().flatMap(unpublishedMembers);
}
