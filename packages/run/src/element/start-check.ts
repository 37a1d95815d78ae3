// A start-up file that calls `exec` or `exit` can end a job's shell with exit code 0 before its command has started.
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { JobEnd } from '../conversation.ts';
import { removeFile } from './disk-space.ts';
import { readText } from './process-table.ts';

/** The shell's exit code for a command that cannot be executed. Clients repeat such a job on another machine. */
const cannotExecute = 126;
/** The user is told about start-up files that take longer. */
const slowStartUpMs = 30_000;

type ShellEnd = Pick<JobEnd, 'exitCode' | 'signal' | 'exceeded'>;

/** `reportPath` is where the script of start-up.ts records its progress. */
interface CheckedJob<End> {
  readonly run: (reportPath: string) => Promise<End>;
  /** Runs a harmless command in place of the job's own. Resolves to whether its output has arrived. */
  readonly probe: (reportPath: string) => Promise<boolean>;
  /** True if the user has sent a BASH_ENV, whose failure is the job's own. */
  readonly hasOwnStartUp: boolean;
  readonly tell: (text: string) => void;
}

/** Fails jobs whose command has never started. */
export class StartCheck {
  readonly #folder: string;
  readonly #warnedFiles = new Set<string>();
  #count = 0;

  /** @param folder a private one, for the reports */
  constructor(folder: string) {
    this.#folder = folder;
  }

  async run<End extends ShellEnd>({ run, probe, hasOwnStartUp, tell }: CheckedJob<End>): Promise<End> {
    const { result: end, unfinishedFile } = await this.#withReport(run, tell);
    if (unfinishedFile === undefined) return end;
    const wasKilled = end.signal !== 0 || end.exceeded !== undefined;
    if (wasKilled || (await this.#startsDespite(unfinishedFile, probe, tell))) {
      this.#warnOnce(unfinishedFile, tell);
      return end;
    }
    tell(
      `did not start on ${hostname()}, because ${unfinishedFile} ends or replaces the shell. Let that file call exit or exec only in interactive shells`,
    );
    return hasOwnStartUp && end.exitCode !== 0 ? end : { ...end, exitCode: cannotExecute };
  }

  /** After some errors, such as an unset variable under `set -u`, bash abandons all start-up files but still runs the command. */
  async #startsDespite(
    file: string,
    probe: (reportPath: string) => Promise<boolean>,
    tell: (text: string) => void,
  ): Promise<boolean> {
    const { result: hasStarted, unfinishedFile } = await this.#withReport(probe, tell);
    return hasStarted && unfinishedFile === file; // a probe that stops elsewhere proves nothing about the job
  }

  async #withReport<Result>(
    runShell: (reportPath: string) => Promise<Result>,
    tell: (text: string) => void,
  ): Promise<{ readonly result: Result; readonly unfinishedFile: string | undefined }> {
    const reportPath = join(this.#folder, `start-up-${++this.#count}`);
    const slow = setTimeout(() => this.#warnOnce(unfinishedFileIn(reportPath), tell), slowStartUpMs);
    try {
      return { result: await runShell(reportPath), unfinishedFile: unfinishedFileIn(reportPath) };
    } finally {
      clearTimeout(slow);
      if (existsSync(reportPath)) removeFile(reportPath);
    }
  }

  #warnOnce(file: string | undefined, tell: (text: string) => void): void {
    if (file === undefined || this.#warnedFiles.has(file)) return;
    this.#warnedFiles.add(file);
    tell(
      `has not reached the end of ${file} on ${hostname()}. Check that file for errors and for commands that wait`,
    );
  }
}

/** The last line of a report names the file that the shell is reading. A shell without start-up files writes no report. */
function unfinishedFileIn(reportPath: string): string | undefined {
  return /(.+)\n$/.exec(Buffer.from(readText(reportPath), 'latin1').toString())?.[1];
}
