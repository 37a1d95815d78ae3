// Checks the links of the built manual. VitePress's own check leaves out anchors, the sidebar and the navigation.
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { apiFolder } from './pages.ts';

/** @returns a message for each link that leads to no file of the site, or to no anchor of that file */
export function brokenLinksIn(siteFolder: string): string[] {
  const anchorsByFile = new Map<string, ReadonlySet<string>>();

  function problemOf(url: URL): string | undefined {
    const file = fileAt(fileURLToPath(url));
    if (file === undefined) return 'leads to no page';
    if (url.hash === '') return undefined;
    const anchors = anchorsByFile.get(file) ?? anchorsIn(file);
    anchorsByFile.set(file, anchors);
    return anchors.has(decodeURIComponent(url.hash.slice(1))) ? undefined : 'leads to no heading';
  }

  // TypeDoc validates its own pages.
  return globSync('**/*.html', { cwd: siteFolder, exclude: [`${apiFolder}/**`] }).flatMap((page) => {
    const file = join(siteFolder, page);
    const links = readFileSync(file, 'utf8').matchAll(/<(?:a|img) [^>]*?\b(?:href|src)="([^"]*)"/g);
    return Array.from(links).flatMap(([, link = '']) => {
      const url = new URL(link, pathToFileURL(file));
      const problem = url.protocol === 'file:' ? problemOf(url) : undefined;
      return problem === undefined ? [] : `${page}: the link ${link} ${problem}`;
    });
  });
}

/** The file that a static web server sends for this path. */
function fileAt(path: string): string | undefined {
  return [path, `${path}.html`, join(path, 'index.html')].find(
    (file) => existsSync(file) && statSync(file).isFile(),
  );
}

function anchorsIn(file: string): Set<string> {
  return new Set(Array.from(readFileSync(file, 'utf8').matchAll(/ id="([^"]*)"/g), ([, id = '']) => id));
}
