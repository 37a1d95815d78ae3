// A start-up file that calls `exec` or `exit` can end a job's shell with exit code 0 before its command has started.
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { JobEnd } from '../conversation.ts';
import { removeFile } from './disk-space.ts';
import { readText } from './process-table.ts';
import { probeCommand } from './start-up.ts';

/** The shell's exit code for a command that cannot be executed. Clients repeat such a job on another machine. */
const cannotExecute = 126;
/** The user is told about start-up files that take longer. */
const slowStartUpMs = 30_000;

type ShellEnd = Pick<JobEnd, 'exitCode' | 'signal' | 'exceeded'>;

/** `reportPath` is where the script of start-up.ts records its progress. */
interface CheckedJob<End> {
  readonly run: (reportPath: string) => Promise<End>;
  /** Runs another command with the job's variables and folder. */
  readonly probe: (command: string, reportPath: string) => Promise<End>;
  /** True if the user has sent a BASH_ENV, whose failure is the job's own. */
  readonly hasOwnStartUp: boolean;
  readonly tell: (text: string) => void;
}

/** Fails jobs whose command has never started, or has run without its folder and variables. */
export class StartCheck {
  readonly #folder: string;
  readonly #warnedFiles = new Set<string>();
  #count = 0;

  /** @param folder a private one, for the reports */
  constructor(folder: string) {
    this.#folder = folder;
  }

  async run<End extends ShellEnd>(job: CheckedJob<End>): Promise<End> {
    const { run, hasOwnStartUp, tell } = job;
    const { result: end, unfinishedFile } = await this.#withReport(run, tell);
    if (unfinishedFile === undefined) return end;
    const wasKilled = end.signal !== 0 || end.exceeded !== undefined;
    const problem = wasKilled ? undefined : await this.#findProblem(unfinishedFile, job);
    if (problem === undefined) {
      this.#warnOnce(unfinishedFile, tell);
      return end;
    }
    tell(problem);
    return hasOwnStartUp && end.exitCode !== 0 ? end : { ...end, exitCode: cannotExecute };
  }

  /**
   * A command can run although its start-up file has not finished: the file may pass it to another shell, and after some errors,
   * such as an unset variable under `set -u`, bash abandons all start-up files. A probe shows what has happened to the job.
   */
  async #findProblem(
    file: string,
    { probe, hasOwnStartUp, tell }: CheckedJob<ShellEnd>,
  ): Promise<string | undefined> {
    const proofPath = join(this.#folder, `probe-${++this.#count}`);
    const runProbe = (reportPath: string): Promise<ShellEnd> => probe(probeCommand(proofPath), reportPath);
    const { result, unfinishedFile } = await this.#withReport(runProbe, tell);
    const proof = readText(proofPath);
    if (existsSync(proofPath)) removeFile(proofPath);
    // A probe that stops elsewhere proves nothing about the job.
    if (proof === '' || unfinishedFile !== file)
      return `did not start on ${hostname()}, because ${file} ends or replaces the shell. Let that file call exit or exec only in interactive shells`;
    const changes = (proof.match(/\w+/g) ?? []).map((name) => (name === 'PWD' ? 'folder' : `$${name}`));
    const hidesFailures = result.exitCode === 0;
    if (hidesFailures && !hasOwnStartUp) changes.push('exit code');
    if (changes.length === 0) return undefined;
    return `ran on ${hostname()} with the wrong ${changes.join(' and ')}, because ${file} stops early, so it counts as failed. Run that file with bash there to see its error`;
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
      `has not reached the end of ${file} on ${hostname()}, so jobs there may hang, lose their output, or keep that file's folder, variables and shell options. Check it for errors, exec, and commands that wait`,
    );
  }
}

/** The last line of a report names the file that the shell is reading. A shell without start-up files writes no report. */
function unfinishedFileIn(reportPath: string): string | undefined {
  return /(.+)\n$/.exec(Buffer.from(readText(reportPath), 'latin1').toString())?.[1];
}
