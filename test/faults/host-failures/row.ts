import type { Job } from './job.ts';

/** The hosts of a row's LAN. The peers run in the sweep's own process, on the first host. */
export const addresses = {
  peers: '10.9.0.1',
  /** Until the host gets a new one. */
  program: '10.9.0.2',
  second: '10.9.0.3',
  virtual: '10.9.0.100',
} as const;

/** Where programs serve their clients and their metrics, and where status reports go. */
export const ports = { service: 8000, metrics: 9090, status: 2960 } as const;

export const pool = 'P';

/**
 * `rserpool ARGUMENTS`, or `node NAME.js ARGUMENTS` for a file of `programs`. A list can have arguments with spaces.
 * Programs run in the root of the host's disk, so `..` is the row's own folder, which is never full.
 */
export type CommandLine = string | readonly string[];

export function wordsOf(line: CommandLine): readonly string[] {
  return typeof line === 'string' ? line.split(' ') : line;
}

/** A long-running program, and a job that shows whether it works. */
export interface Row {
  readonly program: CommandLine;
  /** Resolves when the program has served the job's new peers. It must retry whatever a failure of the host can break. */
  job(job: Job): Promise<void>;
  /** Further processes that the job needs, on the program's host and on a second one. They too must stay up. */
  readonly companions?: {
    readonly sameHost?: readonly CommandLine[];
    readonly secondHost?: readonly CommandLine[];
  };
  /** Whether the program is the registrar of its peers. Otherwise the peers have one, which each job replaces. */
  readonly isRegistrar?: true;
  /** Nobody is told where the registrar is. */
  readonly usesMulticast?: true;
  /** A command line names the host's address, so the host keeps that address when it gets a new one. */
  readonly hasFixedAddress?: true;
  /** The sweep fails if a program without this mark has children, since they would never be killed. */
  readonly hasChildren?: true;
  /** Standard output has results, which the job reads, and the command ends with their reader. Otherwise it is part of the log. */
  readonly printsResults?: true;
  readonly nodeOptions?: readonly string[];
}

export type Rows = Readonly<Record<string, Row>>;
