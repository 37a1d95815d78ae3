// Reads nginx's access log, by its `log_format`.
import { fieldFormat, noDuration } from './field-log.ts';
import { recipeNames } from './log-recipes.ts';
import { type LogFormat, logsPage } from './recording.ts';

export const nginxAdvice = `for nginx, add "$msec $request_time $upstream_addr $upstream_response_time" to its log_format, and give that as --log-format. That option also takes the names ${recipeNames} (${logsPage})`;

/** @param directive as in nginx.conf, or only its string @throws Error */
export function nginxFormat(directive: string, columns: readonly string[]): LogFormat {
  const strings = /^\s*(?:log_format\s+\S+\s+(?:escape=\w+\s+)?|(?='))(.*?);?\s*$/s.exec(directive)?.[1];
  const unquoted = strings?.replace(/\s*(?:#.*|(['"])((?:\\.|(?!\1)[^\\])*)\1;?)\s*/g, '$2') ?? directive;
  const plain = unquoted.replaceAll('\\t', '\t').replace(/\\(["'\\])/g, '$1');
  const parts = plain.trim().split(/\$(\{\w+\}|\w+)/);
  const names = parts.filter((_, index) => index % 2 === 1).map((name) => name.replace(/[{}]/g, ''));
  const pieces = parts.map((part, at) =>
    at % 2 === 0 ? RegExp.escape(part) : `(${patternOf(names[at >> 1] ?? '', parts[at + 1]?.[0])})`,
  );
  // Only the prefixes of syslog and of containers are skipped: with any other, the fields of a wrong format would slip.
  const line = new RegExp(`^(?:[^"]{1,200}?(?:\\S:| \\|| stdout F) +)??${pieces.join('')}$`);
  const format = fieldFormat(names, columns, (text) => {
    const values = line.exec(text.trim());
    return values ? Object.fromEntries(names.map((name, index) => [name, values[index + 1]])) : {};
  });
  if (format === undefined) throw new Error(`the format lacks a time or a duration: ${nginxAdvice}`);
  return format;
}

/** @param next the character that follows the variable */
function patternOf(name: string, next = ' '): string {
  if (name === 'msec') return '\\d{10}\\.\\d{3}';
  if (name === 'request_time') return `\\d{1,6}\\.\\d{3}|${noDuration}`;
  if (name === 'status') return '\\d{3}';
  if (name === 'time_local') return '\\S+ \\S{5}';
  const one = name.endsWith('_time') ? `(?:\\d+\\.\\d{3}|${noDuration}|-)?` : '[^\\s,]*?';
  if (/^upstream_(addr|status|\w+_(time|length)|bytes_\w+)$/.test(name)) return `${one}(?:(?:, | : )${one})*`;
  const mayHaveNext = next !== '"' && /^request$|uri$|_(user|user_agent|referer|forwarded_for)$/.test(name);
  return mayHaveNext ? '.*?' : `(?:\\\\.|[^\\\\${RegExp.escape(next)}])*`;
}
