/** Where the quotes around a value do not protect it. */
export type Place =
  'quotes' | 'here-document' | 'end-of-here-document' | 'comment' | 'arithmetic' | 'redirection';

/** Bash would take a part of the value for syntax. */
export class ExposedValue extends Error {
  readonly value: string;
  readonly place: Place;

  constructor(value: string, place: Place) {
    super(`exposed value (${place})`);
    this.value = value;
    this.place = place;
  }
}

/** A part of a command that knows which of its characters come from values. The quotes around a value do not. */
export class ShellText {
  readonly text: string;
  /** For each UTF-16 unit of the text, the value that it belongs to. */
  readonly #values: readonly (string | undefined)[];

  private constructor(text: string, values: readonly (string | undefined)[]) {
    this.text = text;
    this.#values = values;
  }

  /** @param value the one that the text is a part of */
  static of(text: string, value?: string): ShellText {
    return new ShellText(text, new Array<string | undefined>(text.length).fill(value));
  }

  static join(parts: readonly ShellText[]): ShellText {
    const values: (string | undefined)[] = [];
    for (const part of parts) for (const value of part.#values) values.push(value);
    return new ShellText(parts.map(({ text }) => text).join(''), values);
  }

  get hasValue(): boolean {
    return this.#values.some((value) => value !== undefined);
  }

  isValueAt(index: number): boolean {
    return this.#values[index] !== undefined;
  }

  slice(start: number, end?: number): ShellText {
    return new ShellText(this.text.slice(start, end), this.#values.slice(start, end));
  }

  /** Removes the backslash of each match. @param escape a global pattern whose matches begin with a backslash */
  unescaped(escape: RegExp): ShellText {
    const starts = Array.from(this.text.matchAll(escape), ({ index }) => index);
    return ShellText.join([-1, ...starts].map((start, index) => this.slice(start + 1, starts[index])));
  }

  /** @throws ExposedValue if the character comes from a value */
  rejectValueAt(index: number, place: Place): void {
    const value = this.#values[index];
    if (value !== undefined) throw new ExposedValue(value, place);
  }

  /** @param pattern a global one @throws ExposedValue if a match begins in a value */
  rejectValuesWith(pattern: RegExp, place: Place): void {
    for (const { index } of this.text.matchAll(pattern)) this.rejectValueAt(index, place);
  }
}
