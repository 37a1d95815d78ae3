import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Subprocess } from '@rserpool/transport/subprocess';
import { freePorts } from '../free-ports.ts';

/** It has to be started by its whole path, which most accounts do not have in PATH. */
const program = '/usr/sbin/sshd';

/** A reason for `lacks` if OpenSSH's server is not installed. */
export const missingSshd = (): string | undefined =>
  existsSync(program) ? undefined : 'not installed: openssh-server';

export interface SshdOptions {
  /** What ssh calls the host. Default `far`. */
  readonly name?: string;
  /** A machine of a `Lan`. Default: this one, at 127.0.0.1. */
  readonly machine?: { readonly address: string; readonly within: readonly string[] };
  /** Without `machine`: a command that runs the server. */
  readonly within?: readonly string[];
  /** Of each login, beside HOME, TMPDIR, and a PATH that has this Node. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Further lines of sshd_config. */
  readonly settings?: readonly string[];
}

/** OpenSSH's server with a port, keys and home folder of its own. It admits the account that has started it. */
export class Sshd {
  readonly name: string;
  readonly port: number;
  readonly #folder = mkdtempSync(join(tmpdir(), 'rserpool-sshd-'));
  readonly home = join(this.#folder, 'home');
  /** TMPDIR of its logins. */
  readonly temporary = join(this.#folder, 'tmp');
  /** For `ssh -F`. Those of several servers can be joined. */
  readonly configFile = join(this.#folder, 'ssh_config');
  readonly #within: readonly string[];
  #server: Subprocess | undefined;

  private constructor(
    { name = 'far', machine, within = [], variables, settings = [] }: SshdOptions,
    port: number,
  ) {
    this.name = name;
    this.port = port;
    this.#within = machine?.within ?? within;
    const address = machine?.address ?? '127.0.0.1';
    const file = (base: string): string => join(this.#folder, base);
    for (const folder of [this.home, this.temporary]) mkdirSync(folder);
    for (const key of ['host', 'user'])
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file(key)]);
    const PATH = `${dirname(process.execPath)}:/usr/bin:/bin`;
    const environment = Object.entries({ HOME: this.home, TMPDIR: this.temporary, PATH, ...variables });
    const server = [
      ...settings, // the first value counts
      `ListenAddress ${address}:${port}`,
      `HostKey ${file('host')}`,
      `AuthorizedKeysFile ${file('user.pub')}`,
      `SetEnv ${environment.map(([key, value]) => `"${key}=${value}"`).join(' ')}`,
      ...['PidFile none', 'StrictModes no', 'AuthenticationMethods publickey', 'DisableForwarding yes'],
      ...['MaxStartups 100', 'MaxSessions 100'],
    ];
    const client = [
      `Host ${name}`,
      `HostName ${address}`,
      `Port ${port}`,
      `IdentityFile ${file('user')}`,
      `UserKnownHostsFile ${file('known_hosts')}`,
      ...['IdentitiesOnly yes', 'BatchMode yes', 'HostKeyAlias sshd'],
      'KexAlgorithms curve25519-sha256', // the default costs a tenth of a second
    ];
    writeFileSync(file('sshd_config'), `${server.join('\n')}\n`);
    writeFileSync(this.configFile, `${client.join('\n')}\n`);
    writeFileSync(file('known_hosts'), `sshd ${readFileSync(file('host.pub'), 'utf8')}`);
  }

  static async start(options: SshdOptions = {}): Promise<Sshd> {
    if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true }); // its service would make it
    for (let attempt = 1; ; attempt++) {
      const [port = 22] = options.machine === undefined ? await freePorts(1) : [];
      const sshd = new Sshd(options, port);
      try {
        await sshd.boot();
        return sshd;
      } catch (thrown) {
        await sshd.stop();
        if (attempt === 3) throw thrown; // otherwise somebody may have taken the port
      }
    }
  }

  /** For `-S` of `rserpool run` and of GNU parallel. */
  get login(): string {
    return `ssh -F ${this.configFile} ${this.name}`;
  }

  get pid(): number {
    return this.#server?.pid ?? 0;
  }

  /** The processes of its logins, also those that have lost their parent. Only on Linux. */
  get processes(): readonly number[] {
    const script = 'grep -slzxF "$0" /proc/[0-9]*/environ | cut -d/ -f3';
    const found = execFileSync('sh', ['-c', script, `HOME=${this.home}`], { encoding: 'utf8' });
    return found.split('\n').filter(Boolean).map(Number);
  }

  /** Starts the server again after {@link crash}. */
  async boot(): Promise<void> {
    const config = join(this.#folder, 'sshd_config');
    this.#server = new Subprocess([...this.#within, program, '-D', '-e', '-f', config], { keptLines: 100 });
    await this.#server.stderr.take((line) => line.startsWith('Server listening'));
  }

  /** @returns how many processes there were */
  signalLogins(signal: NodeJS.Signals): number {
    const { processes } = this;
    for (const pid of processes) {
      try {
        process.kill(pid, signal);
      } catch {
        // it has ended meanwhile
      }
    }
    return processes.length;
  }

  /** Kills the server and the processes of its logins. */
  async crash(): Promise<void> {
    const server = this.#server;
    server?.kill('SIGKILL');
    this.signalLogins('SIGKILL');
    // Not `ended`, which also waits for connections that a client keeps open.
    while (server?.isRunning === true) await new Promise((resolve) => setTimeout(resolve, 10));
  }

  async stop(): Promise<void> {
    await this.crash();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
