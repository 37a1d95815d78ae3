import { hash, scryptSync } from 'node:crypto';
import type { Job } from '../engine/job-queue.ts';
import type { SentFile } from './sent-file.ts';

type Variables = Readonly<Record<string, string>>;

/** These differ between two windows or logins of the same person, and a run must go on in either. */
const ofTerminal =
  /^((COLOR)?TERM(CAP|INFO)?|LINES|COLUMNS|LS_COLORS|COLORFGBG|PS[1-4]|STY|WINDOW(ID|PATH)?|TTY|SESSION_MANAGER|SECURITYSESSIONID|(LAUNCHINSTANCE|SHELL_SESSION_|DESKTOP_STARTUP_)ID|(XDG_ACTIVATION|TERM|TERMINATOR|TMUX|ZELLIJ|VTE|GNOME|GIO|KONSOLE|KITTY|ALACRITTY|WEZTERM|GHOSTTY|ITERM|LC_TERMINAL|WT|WSL|VSCODE|GPG|XPC|STARSHIP|ATUIN|MOTD|npm)(_\w+)?)$/;

/** Digests of the variables and functions of jobs. They can be passwords, so a digest has a salt and is slow to try. */
export class SentVariables {
  readonly #file: SentFile;
  readonly #common: Variables;
  readonly #digests = new Map<string, string | undefined>();

  /** @param common what `--here` adds to those of each job */
  constructor(file: SentFile, common: Variables = {}) {
    this.#file = file;
    this.#common = Object.fromEntries(Object.entries(common).filter(([name]) => !ofTerminal.test(name)));
  }

  /** @returns undefined if it has none */
  digestOf(job: Job): string | undefined {
    const key = JSON.stringify(job.variables ?? {});
    if (!this.#digests.has(key)) {
      const entries = this.#entriesOf(job);
      const digest = entries.length > 0 ? scryptSync(JSON.stringify(entries), this.#file.salt, 9) : undefined;
      this.#digests.set(key, digest?.toString('base64url'));
    }
    return this.#digests.get(key);
  }

  /** Lets a later run name what has changed. @returns as {@link digestOf} */
  record(job: Job): string | undefined {
    const digest = this.digestOf(job);
    if (digest !== undefined && !this.#file.marks.has(digest))
      this.#file.addMarks(digest, this.#marksOf(job));
    return digest;
  }

  /** @param before a digest that is not the job's @returns for people */
  difference(before: string | undefined, job: Job): string {
    const [then, now] = [this.#file.marks.get(before ?? '') ?? {}, this.#marksOf(job)];
    const names = Object.keys({ ...then, ...now })
      .filter((name) => then[name] !== now[name])
      .map((name) => name.replace(/^BASH_FUNC_(.*)%%$/s, '$1()'))
      .sort();
    const more = names.length > 5 ? ` and ${names.length - 5} more` : '';
    return names.length > 0 ? names.slice(0, 5).join(', ') + more : 'a variable';
  }

  #marksOf(job: Job): Variables {
    const markOf = (entry: readonly string[]): string =>
      hash('sha256', this.#file.salt + entry.join('=')).slice(0, 2);
    return Object.fromEntries(this.#entriesOf(job).map((entry) => [entry[0], markOf(entry)]));
  }

  #entriesOf({ variables }: Job): readonly (readonly [string, string])[] {
    return Object.entries({ ...this.#common, ...variables }).sort(([a], [b]) => (a < b ? -1 : 1));
  }
}
