/** Without a terminal, the reminder is repeated after so many rows. A screen of 24 rows then always has it. */
const rowsBetweenReminders = 18;
const usualColumns = 80;

/** The part of standard output that {@link RemindingOutput} needs. */
export interface Screen {
  /** Set if it is a terminal that can move its cursor. */
  readonly isTerminal: boolean;
  /** 0 for a pipe, and for a terminal that does not know its size. */
  readonly columns: () => number;
  readonly line: (text: string) => void;
}

/**
 * Prints lines, and keeps a reminder from scrolling away. A terminal has it below the latest line. A pipe, which may end in a terminal or a
 * file, gets no control codes, and the reminder now and then.
 */
export class RemindingOutput {
  readonly #screen: Screen;
  #reminder: string | undefined;
  #rowsSinceReminder = 0;

  constructor(screen: Screen) {
    this.#screen = screen;
  }

  /** Keeps the reminder in view until {@link end}. Call it once, after a line that says the same. */
  remind(reminder: string): void {
    this.#reminder = reminder;
    if (this.#screen.isTerminal) this.#screen.line(reminder);
  }

  line(text: string): void {
    const reminder = this.#reminder;
    if (reminder === undefined) this.#screen.line(text);
    else if (this.#screen.isTerminal) this.#screen.line(`${this.#erasure(reminder)}${text}\n${reminder}`);
    else {
      this.#screen.line(text);
      this.#rowsSinceReminder += this.#rowsOf(text);
      if (this.#rowsSinceReminder < rowsBetweenReminders) return;
      this.#rowsSinceReminder = 0;
      this.#screen.line(reminder);
    }
  }

  /** Stops reminding. In a terminal, this line takes the reminder's place. */
  end(text: string): void {
    const reminder = this.#screen.isTerminal ? this.#reminder : undefined;
    this.#reminder = undefined;
    this.#screen.line(reminder === undefined ? text : `${this.#erasure(reminder)}${text}`);
  }

  /** Moves the cursor to the start of the text that was printed last, and erases from there. */
  #erasure(text: string): string {
    return `\r\u001b[${this.#rowsOf(text)}A\u001b[J`;
  }

  #rowsOf(text: string): number {
    const columns = this.#screen.columns() || usualColumns;
    return text.split('\n').reduce((rows, { length }) => rows + Math.max(1, Math.ceil(length / columns)), 0);
  }
}
