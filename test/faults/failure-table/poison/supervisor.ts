import { join } from 'node:path';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import type { Machine } from '@rserpool/testkit/lan';
import type { Death, PoisonRow } from '../../../../packages/testkit/src/failure-table/poison-table.ts';

const firstPort = 7001;

export interface Victim {
  /** Which of the supervised servers it was. */
  readonly port: number;
  readonly atMs: number;
}

/** Runs the servers of a row, restarts each at its port as soon as it has ended, and counts those that a request has killed. */
export class Supervisor {
  readonly victims: Victim[] = [];
  /** Servers that have ended in another way than the row's. */
  readonly problems: string[] = [];
  readonly #launch: (port: number, onLine: (line: string) => void) => CliProcess;
  readonly #death: Death;
  readonly #servers = new Map<number, CliProcess>();
  /** Those that a request has hit, until their processes have ended. */
  readonly #dying = new Set<CliProcess>();
  #isClosed = false;

  /** @param folder has the compiled programs */
  constructor(
    machine: Machine,
    { client, death }: PoisonRow,
    { folder, environment }: { folder: string; environment: Readonly<Record<string, string>> },
  ) {
    const options = { program: join(folder, 'server.mjs'), nodeOptions: ['--max-old-space-size=48'] };
    this.#launch = (port, onLine) =>
      machine.runNode(
        [client.service, String(port)],
        { ...environment, DEATH: death },
        { ...options, onLine },
      );
    this.#death = death;
  }

  start(count: number): void {
    for (let index = 0; index < count; index++) this.#start(firstPort + index);
  }

  /** Ends the blocked servers, and resolves when all servers are registered. */
  async restore(): Promise<void> {
    this.#killBlocked();
    await Promise.all([...this.#dying].map((server) => server.end()));
    await Promise.all([...this.#servers.values()].map((server) => server.event('ready')));
  }

  close(): void {
    this.#isClosed = true;
  }

  #start(port: number): void {
    const server = this.#launch(port, (line) => {
      if (!line.includes('"dying"')) return;
      this.#killBlocked();
      this.#dying.add(server);
      this.victims.push({ port, atMs: performance.now() });
    });
    this.#servers.set(port, server);
    void server.end().then(({ code, stderr }) => {
      if (this.#isClosed) return;
      const hasDiedOf = {
        exit: code === 70,
        heap: stderr.includes('heap out of memory'),
        block: server.signal === 'SIGKILL',
      };
      if (this.#dying.delete(server) && hasDiedOf[this.#death]) this.#start(port);
      else this.problems.push(`a server has ended with ${server.signal ?? String(code)}: ${stderr}`);
    });
  }

  /** Acts as a liveness check that is slower than the client: a blocked server stays until the request has left it. */
  #killBlocked(): void {
    if (this.#death === 'block') for (const server of this.#dying) server.kill('SIGKILL');
  }
}
