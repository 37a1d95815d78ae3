/** What a `*` stands for: part of one label of a DNS name, or of one segment of a URI's path (the characters of a SPIFFE ID). */
const wildcards = { name: '[A-Za-z0-9_-]+', uri: '[A-Za-z0-9._-]+' };

/**
 * Reads the pattern after `match`, `uri` or `dns` in an access file. A `*` never crosses a separator, so that a name which somebody else can obtain, in a
 * subdomain or a deeper path, does not match.
 * @returns what was expected instead, if the pattern is wrong
 */
export function identityPattern(text: string, kind: string): RegExp | string {
  if (kind === 'uri' && !/^(?!URI:)[A-Za-z][\w+.-]*:[!-~]+$/.test(text))
    return "a URI with its scheme after 'uri'";
  if (kind === 'dns' && !/^[\w*-]+(\.[\w*-]+)*$/.test(text)) return "a DNS name after 'dns'";
  const [, start = '', rest = text] = /^([^/]*:\/\/[^/]*)(.*)$/.exec(text) ?? [];
  const isUri = start !== '';
  const parts = rest.split(isUri ? '/' : '.');
  if (start.includes('*')) return '* only in the path of a URI';
  if (parts.some((part) => part.split('*').length > 2)) return 'at most one * in each part of an identity';
  if (!isUri && parts.every((part) => part === '*')) return 'a pattern with more than * and dots';
  const literals = text.split('*').map((literal) => literal.replaceAll(/[\\^$.|?+()[\]{}]/g, '\\$&'));
  const noDotSegments = '(?!.*/\\.\\.?(?:/|$))';
  // With `dns`, a wildcard certificate matches the pattern that spells its name.
  const wildcard = kind === 'dns' ? `(?:\\*|${wildcards.name})` : isUri ? wildcards.uri : wildcards.name;
  const field = kind === 'match' ? '' : `${kind.toUpperCase()}:`;
  return new RegExp(`^${field}${noDotSegments}${literals.join(wildcard)}$`, kind === 'dns' ? 'i' : '');
}
