/*
 * Reads a job's finished command as bash does (its manual, sections 3.1 to 3.6), and throws ExposedValue where a character of a value would
 * be syntax. Reading the finished command, not the template, also covers what one value does to the place of the next.
 * It builds no tree and reports no syntax errors: whatever is still open ends with the text.
 */
import { checkSubscripts, EvaluatedWords, isAssignment, substitutions } from './evaluated-words.ts';
import { readHereDocument } from './here-document.ts';
import type { HereDocument } from './here-document.ts';
import type { Place, ShellText } from './shell-text.ts';

/** A value must not have these outside of quotes, even after a backslash: in `sh -c 'echo {}'`, the next shell gets them bare. */
const unquotedSyntax = /[;&|$`<>()'"\n]/;
const doubleQuotedSyntax = /[$`"]/;
/** Reserved words after which a command begins. */
const commandPrefix = /^(if|then|elif|else|while|until|do|time|coproc|!|\{)$/;

/** Where an expansion stands. In quoted text, which includes here-documents, single quotes are ordinary characters. */
type Quoting = 'unquoted' | 'quotes' | 'here-document';

/** @throws ExposedValue */
export function scanCommand(command: ShellText): void {
  new ShellScanner(command, new EvaluatedWords()).commands('script');
}

class ShellScanner {
  readonly #source: ShellText;
  readonly #text: string;
  readonly #evaluated: EvaluatedWords;
  #at = 0;
  #pendingDocuments: HereDocument[] = [];
  #substitutionDepth = 0;

  constructor(source: ShellText, evaluated: EvaluatedWords) {
    this.#source = source;
    this.#text = source.text;
    this.#evaluated = evaluated;
  }

  commands(scope: 'script' | 'parentheses'): void {
    let openCases = 0;
    while (!this.#isAtEnd) {
      const [first] = this.#simpleCommand();
      if (first?.text === 'case') openCases++;
      else if (first?.text === 'esac' && openCases > 0) openCases--;
      if (this.#next === '(') this.#parentheses();
      else if (this.#next === '\n') this.#lineBreak();
      // In a `case`, a parenthesis ends a pattern.
      else if (this.#takeSyntax() === ')' && openCases === 0 && scope === 'parentheses') return;
    }
  }

  /** Stops before an operator or a line break. @returns the words, without redirections */
  #simpleCommand(): readonly ShellText[] {
    let words: ShellText[] = [];
    let hasName = false;
    for (;;) {
      // In `x='{}'`, what follows a space of the value would be the command.
      if (!hasName && /[ \t]/.test(this.#next)) this.#source.rejectValueAt(this.#at, 'quotes');
      this.#skipBlanks();
      if (this.#sees(/(\d*|&|\{\w+\})[<>](?!\()/y)) this.#redirection();
      else if (this.#isAtEnd || /[\n;&|()]/.test(this.#next)) break;
      else {
        const word = this.#word(hasName ? undefined : /[A-Za-z_]\w*\[/y);
        const beginsBody = word.text === '{' && words[0]?.text === 'function';
        if (beginsBody) [words, hasName] = [[], false];
        else if (!hasName && word.text === '[[') this.#condition();
        else if (hasName || !commandPrefix.test(word.text)) {
          words.push(word);
          hasName ||= !isAssignment(word);
        }
      }
    }
    this.#evaluated.checkCommand(words);
    return words;
  }

  /** Also skips a comment, up to its line break. */
  #skipBlanks(): void {
    this.#skip(/([ \t]|\\\n)*/y).rejectValuesWith(/\n/g, 'quotes');
    if (this.#next !== '#') return;
    this.#takeSyntax();
    this.#skip(/[^\n]*/y);
    this.#source.rejectValueAt(this.#at, 'comment');
  }

  #lineBreak(): void {
    this.#takeSyntax();
    for (const document of this.#pendingDocuments.splice(0)) {
      const { expanded, end } = readHereDocument(
        this.#source,
        this.#at,
        document,
        this.#substitutionDepth > 0,
      );
      this.#at = end;
      this.#scannerOf(expanded).#quotedText('here-document');
    }
  }

  #redirection(): void {
    const operator = this.#skip(/(\d*|&|\{\w+\})(<<<|<<-?|[<>]&|>[>|]|<>|[<>])/y);
    operator.rejectValuesWith(/[<>&|]/g, 'quotes');
    this.#skipBlanks();
    const target = this.#word();
    if (/(?<!<)<<-?$/.test(operator.text))
      this.#pendingDocuments.push({ delimiter: target, stripsTabs: operator.text.endsWith('-') });
    // If the word is no descriptor, bash expands it a second time.
    else if (/^1?>&$/.test(operator.text)) target.rejectValuesWith(/[$`]|[<>]\(/g, 'redirection');
  }

  /** After `[[`. */
  #condition(): void {
    const words: ShellText[] = [];
    while (!this.#isAtEnd && words.at(-1)?.text !== ']]') {
      this.#skipBlanks();
      if (words.at(-1)?.text === '=~') words.push(this.#regularExpression());
      else if (this.#next === '\n') this.#lineBreak();
      else if (this.#isAtWordEnd) this.#takeSyntax();
      else words.push(this.#word());
    }
    this.#evaluated.checkCondition(words);
  }

  #regularExpression(): ShellText {
    const start = this.#at;
    while (!this.#isAtEnd && !/[ \t\n;&<>)]/.test(this.#next))
      if (this.#next === '(') this.#patternGroup();
      else this.#wordPart();
    return this.#source.slice(start, this.#at);
  }

  /** A subshell, or the arithmetic command. */
  #parentheses(): void {
    if (this.#seesArithmetic()) return this.#arithmetic('(', ')');
    this.#takeSyntax();
    this.commands('parentheses');
  }

  /** At the parenthesis of `$(`, `<(` or `>(`. */
  #substitution(): void {
    const outer = this.#pendingDocuments.splice(0);
    this.#substitutionDepth++;
    this.#parentheses();
    this.#substitutionDepth--;
    this.#pendingDocuments.unshift(...outer);
  }

  /** @param subscriptStart a sticky pattern up to the bracket, if the word can assign to an element of an array */
  #word(subscriptStart?: RegExp): ShellText {
    const start = this.#at;
    if (subscriptStart !== undefined && this.#sees(subscriptStart)) {
      this.#skip(/\w*/y);
      this.#arithmetic('[', ']');
      // Bash expands this subscript twice, so the output of a command in it is code too.
      this.#source.slice(start, this.#at).rejectValuesWith(substitutions, 'arithmetic');
    }
    while (!this.#isAtEnd) {
      const previous = this.#at > start ? this.#text.charAt(this.#at - 1) : '';
      const isNegation = previous === '!' && this.#at === start + 1;
      if (this.#next === '(' && previous === '=') this.#arrayElements();
      else if (this.#next === '(' && /[?*+@!]/.test(previous) && !isNegation) this.#patternGroup();
      else if (this.#isAtWordEnd) break;
      else this.#wordPart();
    }
    return this.#source.slice(start, this.#at);
  }

  #arrayElements(): void {
    this.#takeSyntax();
    while (!this.#isAtEnd) {
      this.#skipBlanks();
      if (!this.#isAtWordEnd) this.#word(/\[/y);
      else if (this.#takeSyntax() === ')') return;
    }
  }

  /** Parentheses in a pattern, in which `#`, `<<` and spaces are ordinary. */
  #patternGroup(): void {
    this.#takeSyntax();
    while (!this.#isAtEnd && this.#next !== ')')
      if (this.#next === '(') this.#patternGroup();
      else this.#wordPart();
    this.#takeSyntax();
  }

  /** Reads a character, a quoted string or an expansion, outside of quotes. */
  #wordPart(): void {
    const character = this.#next;
    if (unquotedSyntax.test(character)) this.#source.rejectValueAt(this.#at, 'quotes');
    if (character === '\\') this.#escape(unquotedSyntax);
    else if (character === "'") this.#singleQuoted();
    else if (character === '"') this.#doubleQuoted();
    else if (character === '`') this.#backquoted(/\\[$`\\]/g, 'quotes');
    else if (this.#sees(/\$'/y)) this.#ansiQuoted();
    else if (character === '$') this.#dollar('unquoted');
    else if (this.#sees(/[<>]\(/y)) {
      this.#at++;
      this.#substitution();
    } else this.#at++;
  }

  /** @param rejected what a value must not have, even after a backslash */
  #escape(rejected: RegExp): void {
    const backslashAt = this.#at++;
    // A backslash at the end of a value would disable the closing quote.
    if (!this.#source.isValueAt(this.#at)) this.#source.rejectValueAt(backslashAt, 'quotes');
    if (rejected.test(this.#next)) this.#source.rejectValueAt(this.#at, 'quotes');
    this.#at++;
  }

  /** @returns the text between the quotes */
  #singleQuoted(): ShellText {
    this.#takeSyntax();
    const content = this.#skip(/[^']*/y);
    this.#takeSyntax();
    return content;
  }

  /** `$'…'` */
  #ansiQuoted(): void {
    this.#at += 2;
    while (!this.#isAtEnd && this.#next !== "'")
      if (this.#next === '\\') this.#escape(/'/);
      else this.#at++;
    this.#takeSyntax();
  }

  #doubleQuoted(): void {
    this.#takeSyntax();
    this.#quotedText('quotes');
    this.#takeSyntax();
  }

  /** Reads up to the closing double quote, or to the end of a here-document. */
  #quotedText(quoting: Exclude<Quoting, 'unquoted'>): void {
    const isInQuotes = quoting === 'quotes';
    while (!this.#isAtEnd && !(isInQuotes && this.#next === '"')) {
      if (isInQuotes && this.#sees(/\\[$`"\\]/y)) this.#escape(doubleQuotedSyntax);
      else if (this.#sees(/\\[$`\\]/y)) this.#at += 2;
      else if (this.#next === '`') this.#backquoted(isInQuotes ? /\\[$`"\\]/g : /\\[$`\\]/g, quoting);
      else if (this.#sees(isInQuotes ? /\$/y : /\$[\w@*#?$!({[-]/y)) this.#dollar(quoting);
      else this.#at++;
    }
  }

  /** Bash finds the closing backquote without regard to quotes, removes one level of backslashes, and then parses the command. */
  #backquoted(escape: RegExp, place: Place): void {
    this.#takeSyntax(place);
    const command = this.#skip(/(\\.|[^`\\])*/sy);
    command.rejectValuesWith(/`/g, 'quotes');
    this.#takeSyntax();
    this.#scannerOf(command.unescaped(escape)).commands('script');
  }

  #dollar(quoting: Quoting): void {
    const place = quoting === 'unquoted' ? 'quotes' : quoting;
    this.#takeSyntax(place);
    if (/[$({[]/.test(this.#next)) this.#source.rejectValueAt(this.#at, place);
    if (this.#next === '$') this.#at++;
    else if (this.#next === '(') this.#substitution();
    else if (this.#next === '[') this.#arithmetic('[', ']');
    else if (this.#next === '{') this.#parameter(quoting);
  }

  /** At the brace of `${`. */
  #parameter(quoting: Quoting): void {
    this.#skip(/\{[#!]?(\w+|[@*#?$!-])?/y);
    if (this.#next === '[') this.#arithmetic('[', ']');
    const start = this.#at;
    const isSubstring = this.#sees(/:[^-=?+]/y);
    while (!this.#isAtEnd && this.#next !== '}')
      if (isSubstring) this.#expandedPart(substitutions, 'arithmetic');
      else if (quoting === 'unquoted') this.#wordPart();
      else this.#expandedPart(quoting === 'quotes' ? /[$`"]/g : /[$`]/g, quoting);
    if (isSubstring) checkSubscripts(this.#source.slice(start, this.#at));
    this.#takeSyntax();
  }

  /** At an opening bracket. Reads up to the matching one. */
  #arithmetic(open: string, close: string): void {
    const start = this.#at;
    let depth = 0;
    do {
      if (this.#next === open) depth++;
      else if (this.#next === close) depth--;
      if (this.#next === open || this.#next === close) this.#takeSyntax();
      else this.#expandedPart(substitutions, 'arithmetic');
    } while (depth > 0 && !this.#isAtEnd);
    checkSubscripts(this.#source.slice(start + 1, this.#at)); // in $(($(basename {}))), the value is evaluated too
  }

  /** A word part where single quotes only hide brackets from the parser, and bash still expands what is between them. */
  #expandedPart(rejected: RegExp, place: Place): void {
    const start = this.#at;
    if (this.#next === "'") this.#singleQuoted().rejectValuesWith(rejected, place);
    else if (this.#sees(/\$'/y)) {
      this.#ansiQuoted();
      this.#source.slice(start, this.#at).rejectValuesWith(/[$`\\]/g, place); // \x24 is a dollar sign
    } else if (this.#next === '$') this.#dollar('quotes');
    else if (this.#sees(/[<>]\(/y))
      this.#takeSyntax(); // no process substitution
    else this.#wordPart();
  }

  /** `((` begins arithmetic only if its parentheses also close together. `((a; b) | c)` is two subshells. */
  #seesArithmetic(): boolean {
    if (!this.#sees(/\(\(/y)) return false;
    const tokens = /\\.|'[^']*'|"(?:\\.|[^"\\])*"|[()]/gs;
    tokens.lastIndex = this.#at + 2;
    let depth = 1;
    for (const { 0: token, index } of this.#text.matchAll(tokens)) {
      if (token === '(') depth++;
      else if (token === ')' && --depth === 0) return this.#text[index + 1] === ')';
    }
    return true;
  }

  get #next(): string {
    return this.#text.charAt(this.#at);
  }

  get #isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  get #isAtWordEnd(): boolean {
    return this.#sees(/[ \t\n;&|()]|[<>](?!\()/y);
  }

  /** Consumes a character that has a meaning to bash. */
  #takeSyntax(place: Place = 'quotes'): string {
    this.#source.rejectValueAt(this.#at, place);
    return this.#text.charAt(this.#at++);
  }

  #sees(stickyPattern: RegExp): boolean {
    stickyPattern.lastIndex = this.#at;
    return stickyPattern.test(this.#text);
  }

  /** Consumes a match, if there is one. */
  #skip(stickyPattern: RegExp): ShellText {
    const start = this.#at;
    if (this.#sees(stickyPattern)) this.#at = stickyPattern.lastIndex;
    return this.#source.slice(start, this.#at);
  }

  #scannerOf(part: ShellText): ShellScanner {
    return new ShellScanner(part, this.#evaluated);
  }
}
