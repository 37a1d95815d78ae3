// The search of a built site, outside a browser: its index and its options are the files that a browser gets, and VitePress's own code loads them.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runInNewContext } from 'node:vm';
import { generatorFolder } from '../../../scripts/site/manual.ts';

/** Returns the URLs of the results, best first, such as `/rpc/calls#errors`. */
export type Search = (query: string) => string[];

interface SiteWindow {
  __VP_SITE_DATA__?: { themeConfig: { search: { options: { miniSearch: object } } } };
}

interface SearchLoader {
  loadLocalSearchIndex(
    json: string,
    options: object | undefined,
  ): { search(query: string): { id: string }[] };
}

export async function loadSearch(siteFolder: string): Promise<Search> {
  function chunk(name: string): string {
    const [file] = globSync(`assets/chunks/${name}.*.js`, { cwd: siteFolder });
    if (file === undefined) throw new Error(`The site has no chunk ${name}. Has VitePress renamed it?`);
    return join(siteFolder, file);
  }

  const window: SiteWindow = {};
  runInNewContext(readFileSync(chunk('metadata'), 'utf8'), { window });
  const { default: json } = await importFile<{ default: string }>(chunk('*localSearchIndexroot'));
  const loader = await importFile<SearchLoader>(
    join(generatorFolder, 'node_modules/vitepress/dist/client/theme-default/support/local-search.js'),
  );
  const index = loader.loadLocalSearchIndex(
    json,
    window.__VP_SITE_DATA__?.themeConfig.search.options.miniSearch,
  );
  return (query) => index.search(query).map(({ id }) => id);
}

function importFile<Module>(path: string): Promise<Module> {
  return import(pathToFileURL(path).href) as Promise<Module>;
}
