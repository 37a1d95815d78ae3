import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import type { DefaultTheme } from 'vitepress';
import { repositoryUrl } from '../../../repository.ts';
import { indexPage } from '../../contents.ts';
import { sourceFolder } from '../../manual.ts';
import { apiFolder, sections, urlOf } from '../../pages.ts';
import { keepBraces, useRepositoryLinks } from './github-markdown.ts';
import { miniSearch } from './search.ts';

const sidebar = sections.map(({ title, pages }): DefaultTheme.SidebarItem => ({
  text: title,
  collapsed: true,
  items: pages.map(({ label, path }) => ({ text: label.replaceAll('`', ''), link: urlOf(path) })),
}));

export default defineConfig({
  title: 'RSerPool',
  description: 'Reliable Server Pooling for TypeScript: Node services that survive their servers',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  srcDir: sourceFolder,
  // The site works under any path of a server that sends calls.html for `calls`, as GitHub Pages does. VitePress prints a reminder of that.
  base: './',
  cleanUrls: true,
  markdown: {
    anchor: { slugify: (heading) => slug(heading) },
    attrs: false, // it would swallow text such as `{ key }` at the end of a line
    languageAlias: { caddyfile: 'text', conf: 'text', haproxy: 'text', world: 'text' },
    config: (markdown) => {
      useRepositoryLinks(markdown);
      keepBraces(markdown);
    },
  },
  vite: { build: { chunkSizeWarningLimit: 2_000 } }, // in kB; the search index is one chunk, which only a search loads
  themeConfig: {
    nav: [
      { text: 'Contents', link: urlOf(indexPage) },
      { text: 'API', link: `/${apiFolder}/`, target: '_self' }, // with a target, VitePress's router leaves the link to the browser
      ...(repositoryUrl === undefined ? [] : [{ text: 'Source', link: repositoryUrl }]),
    ],
    sidebar,
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, miniSearch } },
  },
});
