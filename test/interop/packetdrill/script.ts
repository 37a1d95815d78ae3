/** `NAME[items]`, `[items]`, `{items}` or `name(items)`. */
export interface Group {
  readonly name: string;
  readonly items: readonly Item[];
}
/** A word as it stands (`0x10`, `BE`, `...`, `2:2`), a string with its first quotation mark, or a group. */
export type Value = string | Group;
export interface Item {
  readonly key?: string;
  readonly value: Value;
}

export interface Event {
  readonly line: number;
  /** `any`: whenever it comes. Otherwise milliseconds, from the event before or from the start. */
  readonly time: {
    readonly any: boolean;
    readonly relative: boolean;
    readonly fromMs: number;
    readonly toMs: number;
  };
  readonly text: string;
  readonly action: Action;
}
export type Action =
  | { readonly kind: 'call'; readonly call: Group; readonly result: string }
  | {
      readonly kind: 'inject' | 'expect';
      readonly from: string | undefined;
      readonly options: string;
      readonly chunks: readonly Group[];
      readonly raw?: Group;
    }
  | { readonly kind: 'command'; readonly command: string };

export interface Script {
  readonly events: readonly Event[];
  readonly toleranceMs: number;
}

const timePattern = /^\s*(?:(\*)|(\+)?\s*(\d*\.?\d+)(?:(?:~|\.\.\.)\+?(\d*\.?\d+))?)\s+(?=\S)/;

/** @param platform whose `#ifdef` parts count: `FreeBSD` or `Linux` */
export function parseScript(text: string, platform: string): Script {
  const events: Event[] = [];
  const open: boolean[] = [];
  let toleranceMs = 4;
  let pending: { line: number; text: string } | undefined;
  const flush = (): void => {
    if (pending !== undefined) events.push(parseEvent(pending.text, pending.line));
    pending = undefined;
  };
  const lines = text.replace(/\/\*[^]*?\*\//g, (comment) => comment.replace(/./g, '')).split(/\r?\n/);
  for (const [index, full] of lines.entries()) {
    const line = full.replace(/\/\/.*$/, '').trimEnd();
    const directive = /^#\s*(ifdef|ifndef|else|endif)\s*(\w*)/.exec(line);
    if (directive !== null) {
      const [, word, name = ''] = directive;
      flush();
      if (word === 'ifdef') open.push(name === platform);
      else if (word === 'ifndef') open.push(name !== platform);
      else if (word === 'else') open.push(open.pop() === false);
      else open.pop();
      continue;
    }
    if (open.includes(false) || line.trim() === '' || line.startsWith('#')) continue;
    const tolerance = /^--tolerance_usecs=(\d+)/.exec(line);
    if (tolerance !== null) toleranceMs = Number(tolerance[1]) / 1_000;
    if (line.startsWith('--')) continue;
    if (timePattern.test(line)) {
      flush();
      pending = { line: index + 1, text: line };
    } else if (pending !== undefined) pending.text += ` ${line.trim()}`;
  }
  flush();
  if (events.length === 0) throw new Error('no line begins with a time');
  return { events, toleranceMs };
}

function parseEvent(text: string, line: number): Event {
  const [all = '', any, plus, from = '0', to] = timePattern.exec(text) ?? [];
  const fromMs = Number(from) * 1_000;
  const toMs = to === undefined ? fromMs : Number(to) * 1_000;
  const body = text.slice(all.length).trim();
  const time = { any: any !== undefined, relative: plus !== undefined, fromMs, toMs };
  return { line, time, text: body, action: parseAction(body) };
}

function parseAction(body: string): Action {
  if (body.startsWith('`')) return { kind: 'command', command: body.replaceAll('`', '') };
  const packet = /^([<>])\s*(?:([\d.:a-f]+)\s*>\s*[\d.:a-f]+\s+)?sctp(?:\(([^)]*)\))?\s*:\s*([^]*)$/.exec(
    body,
  );
  if (packet !== null) {
    const [, direction, from, options = '', list = ''] = packet;
    const kind = direction === '<' ? 'inject' : 'expect';
    const parser = new Parser(list);
    if (list.trimStart().startsWith('['))
      return { kind, from, options, chunks: [], raw: groupOf(parser.value()) };
    return { kind, from, options, chunks: parser.chunks() };
  }
  if (/^[<>]/.test(body)) throw new Error(`unsupported packet: ${body}`);
  const split = body.lastIndexOf(') =');
  if (split < 0) throw new Error(`unsupported: ${body}`);
  const call = new Parser(body.slice(0, split + 1)).value();
  if (typeof call === 'string') throw new Error(`unsupported call: ${body}`);
  return { kind: 'call', call, result: body.slice(split + 3).trim() };
}

const closing: Record<string, string> = { '[': ']', '{': '}', '(': ')' };

class Parser {
  readonly #tokens: string[];
  #at = 0;

  constructor(text: string) {
    this.#tokens = text.replace(/\s*\|\s*/g, '|').match(/"[^"]*"|[\w.:|+-]+|[[\]{}(),;=]/g) ?? [];
  }

  chunks(): Group[] {
    const chunks: Group[] = [];
    while (this.#at < this.#tokens.length) {
      const chunk = this.value();
      if (typeof chunk === 'string') throw new Error(`expected a chunk, got ${chunk}`);
      chunks.push(chunk);
      if (this.#tokens[this.#at] === ';') this.#at += 1;
    }
    return chunks;
  }

  value(): Value {
    let name = '';
    if (closing[this.#tokens[this.#at] ?? ''] === undefined) name = this.#tokens[this.#at++] ?? '';
    const end = closing[this.#tokens[this.#at] ?? ''];
    if (end === undefined) return name.startsWith('"') ? name.slice(0, -1) : name;
    this.#at += 1;
    const items: Item[] = [];
    while (this.#tokens[this.#at] !== end) {
      if (this.#at >= this.#tokens.length) throw new Error(`${name}: no ${end}`);
      if (this.#tokens[this.#at] === ',') this.#at += 1;
      else if (this.#tokens[this.#at + 1] === '=') {
        const key = this.#tokens[this.#at] ?? '';
        this.#at += 2;
        items.push({ key, value: this.value() });
      } else items.push({ value: this.value() });
    }
    this.#at += 1;
    return { name, items };
  }
}

export function fieldOf(group: Group, key: string): Value | undefined {
  return group.items.find((item) => item.key === key)?.value;
}

export function textOf(value: Value | undefined): string {
  if (value === undefined) return '';
  if (typeof value === 'string') return value;
  const items = value.items.map(
    ({ key, value: inner }) => (key === undefined ? '' : `${key}=`) + textOf(inner),
  );
  return `${value.name}[${items.join(', ')}]`;
}

/** @throws Error if the script has a word, or nothing, where a group belongs */
export function groupOf(value: Value | undefined): Group {
  if (typeof value !== 'object') throw new Error(`expected brackets, got '${textOf(value)}'`);
  return value;
}
