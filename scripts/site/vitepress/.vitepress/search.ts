// The site's search. Each section is one result, and the section that defines an error code, a flag, an option or a metric comes first for its name.
//
// VitePress sends the functions of `options` and `searchOptions` to the browser as source text, so they cannot use anything else of this file.
import type { DefaultTheme } from 'vitepress';

type MiniSearchConfig = NonNullable<DefaultTheme.LocalSearchOptions['miniSearch']>;

interface Section {
  readonly anchor: string;
  /** The headings from the page's title down to the section's own. */
  readonly titles: string[];
  /** The first line has the names that the section defines, because VitePress passes no further field to the index. */
  readonly text: string;
}

/** VitePress passes this option on to MiniSearch, although its types do not list it. */
const indexedFields = { fields: ['names', 'title', 'titles', 'text'] };

export const miniSearch: MiniSearchConfig = {
  _splitIntoSections: splitIntoSections,
  options: {
    ...indexedFields,
    extractField: (section: Record<string, string>, field) =>
      (field === 'names' ? section['text']?.split('\n', 1)[0] : section[field]) ?? '',
    // A query, which has no field, keeps `--max-sessions` whole. A text is also found by `max-sessions`, `max` and `sessions`.
    tokenize: (text, field) => {
      const words = text.match(/(?:(?<![\w-])--)?[\p{L}\p{N}]+(?:[-_][\p{L}\p{N}]+)*/gu) ?? [];
      if (field === undefined || field === 'names') return words;
      return words.flatMap((word) => [...new Set([word, word.replace(/^--/, ''), ...word.split(/[-_]/)])]);
    },
    // The plural of a plain word counts as its singular.
    processTerm: (term) => term.replace(/(?<=^[A-Za-z][a-z]{2,})(?<![isu])s$/, '').toLowerCase(),
  },
  searchOptions: {
    boost: { names: 14, title: 6, titles: 1.5, text: 2 },
    prefix: (_term, index, terms) => index === terms.length - 1,
    fuzzy: (term) => (/^[a-z]{6,}$/.test(term) ? 1 : false),
    boostDocument: (id: string, _term, stored) => {
      const mentionsEveryTopic = /^\/(CHANGELOG|CONTRIBUTING|contents|operations\/upgrading|test\/)/.test(id);
      if (mentionsEveryTopic) return 0.6;
      const isTopOfPage = (stored?.['titles'] as string[] | undefined)?.length === 0;
      return isTopOfPage ? 1.4 : 1;
    },
  },
};

function* splitIntoSections(file: string, html: string): Generator<Section> {
  const titlesByLevel: string[] = [];
  for (const part of html.split(/(?=<h[1-6] )/)) {
    const heading = /^<h([1-6]) [^>]*?id="([^"]*)"[^>]*>(.*?)<a class="header-anchor"/.exec(part);
    if (heading === null) continue;
    const [, level = '', anchor = '', title = ''] = heading;
    titlesByLevel.length = Number(level) - 1;
    titlesByLevel.push(withoutTags(title).trim()); // the search box shows titles as HTML, so entities stay
    const body = part.slice(part.indexOf(`</h${level}>`));
    const names = namesDefinedIn(file, body);
    yield { anchor, titles: titlesByLevel.filter(Boolean), text: `${names.join(' ')}\n${textOf(body)}` };
  }
}

/** Only the reference's lists define names. Tables of other pages begin rows with names too, but to compare or to translate them. */
function namesDefinedIn(file: string, html: string): string[] {
  switch (/reference[\\/](\w+)\.md$/.exec(file)?.[1]) {
    case 'commands':
      return flagsOfHelp(html);
    case 'errors':
    case 'metrics':
      return namesOfEntries(html);
    case 'options':
      // Whoever searches for a plain word, such as `session`, wants its topic rather than the option.
      return namesOfEntries(html).filter((name) => !/^[a-z]+$/.test(name));
    default:
      return [];
  }
}

/** The single words in code that stand in the first cell of a table row, or at the start of a list item. */
function namesOfEntries(html: string): string[] {
  const heads = html.match(/<tr>\s*<td.*?<\/td>|<li>(?:\s*<p>)?(?:<strong>)?<code>.*?<\/code>/g) ?? [];
  return heads.flatMap((head) => head.match(/(?<=<code>)[\w-]+(?=<\/code>)/g) ?? []);
}

/** The flags that begin a line of a help text, as in `  -j, --jobs <n>`. */
function flagsOfHelp(html: string): string[] {
  return textOf(html).match(/(?<=^ {2}(?:-[\w-]+, )*)--[\w-]+/gm) ?? [];
}

function withoutTags(html: string): string {
  return html.replace(/<[^>]*>/g, '');
}

function textOf(html: string): string {
  const withoutLanguageLabels = html.replace(/<span class="lang">.*?<\/span>/g, '');
  return withoutTags(withoutLanguageLabels.replaceAll('<br>', ' ')).replace(/&#?\w+;/g, ' ');
}
