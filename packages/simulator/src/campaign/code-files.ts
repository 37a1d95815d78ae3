import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/** Imports of files and of this workspace's packages. Other packages are not followed. */
const imports = /\b(?:from|import|require)\s*\(?\s*['"](\.\.?\/[^'"\n]+|@rserpool\/[^'"\n]+)['"]/g;

/** A module, and then all that it imports. */
export function codeFiles(entry: string): Map<string, Buffer> {
  const files = new Map([[entry, readFileSync(entry)]]);
  for (const [path, code] of files)
    for (const [, target = ''] of code.toString().matchAll(imports)) {
      const imported = resolved(target, path);
      if (imported !== undefined && !files.has(imported)) files.set(imported, readFileSync(imported));
    }
  return files;
}

function resolved(target: string, importer: string): string | undefined {
  try {
    return createRequire(importer).resolve(target);
  } catch {
    return undefined; // in a comment or a string; else loading says so
  }
}

export function hashOf(parts: Iterable<string | Buffer>): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest('hex').slice(0, 24);
}

/** Changes with the module, or with anything that it imports. */
export function codeHash(entry: string): string {
  return hashOf(codeFiles(entry).values());
}
