import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { outputOf, runProcess } from '@rserpool/runtime/child-process';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { freePorts } from '../free-ports.ts';
import { missingFile, missingProgram } from '../needs.ts';

/** Debian has a folder for each version here, whose programs are not in PATH. */
const versionsFolder = '/usr/lib/postgresql';

/** A reason for `lacks` if Debian's PostgreSQL cannot run. */
export const missingPostgres = (): string | undefined =>
  missingFile(versionsFolder) ?? missingProgram('setpriv', 'pkill');

/** The arguments of `setpriv` that run one of PostgreSQL's programs, which do not run as root. */
function argumentsFor(program: string): string[] {
  const user = process.getuid?.() === 0 ? ['--reuid=nobody', '--regid=nogroup', '--clear-groups'] : [];
  return [...user, join(versionsFolder, readdirSync(versionsFolder).at(-1) ?? '', 'bin', program)];
}

/** A PostgreSQL server on 127.0.0.1, with a port and a temporary folder of its own. Both go when this process exits. */
export class Postgres {
  readonly port: number;
  /** Stays the same after a crash. */
  readonly url: string;
  readonly #folder = mkdtempSync(join(tmpdir(), 'rserpool-postgres-'));
  readonly #dataFolder = join(this.#folder, 'data');
  #server: Subprocess | undefined;

  private constructor(port: number) {
    this.port = port;
    this.url = `postgres://postgres@127.0.0.1:${port}/postgres`;
    chmodSync(this.#folder, 0o777);
    process.once('exit', () => this.#removeFolder());
  }

  static async start(): Promise<Postgres> {
    const [port = 0] = await freePorts(1);
    const postgres = new Postgres(port);
    const options = ['--no-sync', '--no-locale', '--auth=trust', '--username=postgres', '--encoding=UTF8'];
    await outputOf('setpriv', [...argumentsFor('initdb'), ...options, postgres.#dataFolder]);
    await postgres.boot();
    return postgres;
  }

  /** Starts a replica that has this server's present data, and receives no further changes. */
  async startStaleReplica(): Promise<Postgres> {
    const [port = 0] = await freePorts(1);
    const replica = new Postgres(port);
    const options = [
      '--no-sync',
      '--checkpoint=fast',
      `--dbname=${this.url}`,
      `--pgdata=${replica.#dataFolder}`,
    ];
    await outputOf('setpriv', [...argumentsFor('pg_basebackup'), ...options]);
    writeFileSync(join(replica.#dataFolder, 'standby.signal'), '');
    await replica.boot();
    return replica;
  }

  /** Runs SQL with psql. @returns a line for each row, with `|` between its columns */
  async query(sql: string): Promise<string[]> {
    const options = ['--no-psqlrc', '--quiet', '--tuples-only', '--no-align', '--set=ON_ERROR_STOP=1'];
    const output = await outputOf('setpriv', [...argumentsFor('psql'), ...options, this.url], { input: sql });
    return output.split('\n').slice(0, -1);
  }

  /** Starts the server again after {@link crash}. Resolves when it has recovered, and accepts connections. */
  async boot(): Promise<void> {
    const settings = [
      `--port=${this.port}`,
      '--listen_addresses=127.0.0.1',
      '--unix_socket_directories=',
      '--dynamic_shared_memory_type=mmap', // a killed server would leave files in /dev/shm
      '--fsync=off', // only processes crash, so the kernel keeps what they have written
    ];
    const command = ['setpriv', ...argumentsFor('postgres'), '-D', this.#dataFolder, ...settings];
    this.#server = new Subprocess(command, { name: 'PostgreSQL', cwd: this.#folder, keptLines: 100 });
    await this.#server.stderr.take((line) => line.includes('ready to accept'));
  }

  /** Sends SIGKILL to all processes of the server. Committed transactions survive that. */
  async crash(): Promise<void> {
    const server = this.#server;
    if (server?.isRunning !== true) return;
    server.kill('SIGSTOP'); // or it would replace its children
    await runProcess('pkill', ['-KILL', '--parent', String(server.pid)]);
    await server.stop('SIGKILL');
  }

  async stop(): Promise<void> {
    await this.#server?.stop('SIGQUIT');
    this.#removeFolder();
  }

  #removeFolder(): void {
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
