// The pages are written for GitHub. These plugins make them mean the same on the site.
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress';
import { root } from '../../../entry-points.ts';
import { repositoryUrl } from '../../../repository.ts';
import { imageFolder, pageAt, pages, urlOf } from '../../pages.ts';

type Token = ReturnType<MarkdownRenderer['parse']>[number];
type TokenClass = new (type: string, tag: string, nesting: 0) => Token;

/**
 * Resolves relative links against the page's place in the repository. A link to a page or an image gets its URL on the site. A link to any other
 * file leads to the repository's web page, or becomes text with the file's path while the repository has no URL.
 */
export function useRepositoryLinks(markdown: MarkdownRenderer): void {
  markdown.core.ruler.after('inline', 'repository_links', (state) => {
    const { relativePath } = state.env as Partial<MarkdownEnv>;
    if (relativePath === undefined) return;
    const page = pageAt(relativePath);
    for (const { children } of state.tokens) {
      if (children === null) continue;
      for (const token of children.filter(({ type }) => type === 'link_open' || type === 'image'))
        resolveLink(page, token, children, state.Token);
    }
  });
}

/** @param line the inline tokens around `link`, which this may change */
function resolveLink(page: string, link: Token, line: Token[], Token: TokenClass): void {
  const attribute = link.type === 'image' ? 'src' : 'href';
  const url = link.attrGet(attribute) ?? '';
  if (url.startsWith('#') || URL.canParse(url)) return;

  const [path = '', anchor = ''] = url.split(/(?=#)/);
  const target = posix.join(posix.dirname(page), decodeURI(path));
  if (!existsSync(join(root, target))) throw new Error(`${page} links to ${target}, which does not exist.`);

  if (pages.has(target) || target.startsWith(`${imageFolder}/`))
    link.attrSet(attribute, urlOf(target) + anchor);
  else if (link.type === 'image') throw new Error(`${page} shows ${target}. Move it to ${imageFolder}.`);
  else if (repositoryUrl !== undefined)
    link.attrSet(attribute, `${repositoryUrl}/blob/HEAD/${target}${anchor}`);
  else replaceByText(link, target, line, Token);
}

/** Keeps the link's label, and adds the target's path unless the label has it. */
function replaceByText(link: Token, target: string, line: Token[], Token: TokenClass): void {
  const start = line.indexOf(link);
  const end = line.findIndex(({ type }, index) => index > start && type === 'link_close');
  const label = line.slice(start + 1, end);
  const text = (content: string): Token => Object.assign(new Token('text', '', 0), { content });
  const code = (content: string): Token => Object.assign(new Token('code_inline', 'code', 0), { content });
  const hasPath = label.some(({ content }) => content.includes(target));
  line.splice(start, end - start + 1, ...label, ...(hasPath ? [] : [text(' ('), code(target), text(')')]));
}

/** VitePress compiles a page as a Vue template, which would evaluate `{{ … }}` outside of code blocks. */
export function keepBraces(markdown: MarkdownRenderer): void {
  const { rules } = markdown.renderer;
  for (const type of ['text', 'code_inline']) {
    const render = rules[type];
    if (render !== undefined) rules[type] = (...args) => render(...args).replaceAll('{{', '&#123;&#123;');
  }
}
