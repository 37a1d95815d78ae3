import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { freePorts } from '../free-ports.ts';

/** It has to be started by its whole path, which most accounts do not have in PATH. */
const program = '/usr/sbin/sshd';

/** A reason for `lacks` if OpenSSH's server cannot run. */
export const missingSshd = (): string | undefined =>
  existsSync(program) ? missingMounts() : 'not installed: openssh-server';

const missingMounts = (): string | undefined =>
  spawnSync('unshare', ['-m', 'true']).status === 0 ? undefined : 'needs Linux and root, for private mounts';

/** As `conda init` and a system of modules write it, without a test for an interactive shell. */
const bashrc = `export CONDA_PREFIX=~/conda PATH=~/conda/bin:$PATH MKL_NUM_THREADS=32
module() { export LOADED=$2; }
`;

/** Only the server and its logins see these. Node moves to $2. A login starts in the home of /etc/passwd, whatever HOME says. */
const mounts = `mount -t tmpfs -o noexec,size=4m tmpfs "$1" && mount -o bind,ro "$0" "$2" && mount --bind "$3" /etc/passwd || exit
for node in "$0" /usr/bin/node /usr/bin/nodejs; do [ ! -x "$node" ] || mount --bind /dev/null "$node" || exit; done
shift 3; exec "$@"`;

export interface SshdOptions {
  /** What ssh calls the host. Default `far`. */
  readonly name?: string;
  /** A machine of a `Lan`. Default: this one, at 127.0.0.1. */
  readonly machine?: { readonly address: string; readonly within: readonly string[] };
  /** Without `machine`: a command that runs the server. */
  readonly within?: readonly string[];
  /** Of each login, beside HOME, TMPDIR and PATH. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Where in the home folder Node is. Default: where nvm puts it. */
  readonly node?: string;
  /** Of the user's key. ssh may then ask at its terminal. */
  readonly passphrase?: string;
  /** Further lines of sshd_config. */
  readonly settings?: readonly string[];
}

/**
 * A host as laboratories have them: OpenSSH's server with default limits, a .bashrc that activates an environment, Node only through nvm,
 * and a small temporary folder with noexec. It has a port, keys and home folder of its own, and admits root.
 */
export class Sshd {
  readonly name: string;
  readonly port: number;
  readonly #folder = mkdtempSync(join(tmpdir(), 'rserpool-sshd-'));
  readonly home = join(this.#folder, 'home');
  /** TMPDIR of its logins. */
  readonly #temporary = join(this.#folder, 'tmp');
  /** For `ssh -F`. Those of several servers can be joined. */
  readonly configFile = join(this.#folder, 'ssh_config');
  readonly node: string;
  readonly #within: readonly string[];
  #server: Subprocess | undefined;

  private constructor(
    { name = 'far', machine, within = [], variables, settings = [], node, passphrase = '' }: SshdOptions,
    port: number,
  ) {
    this.name = name;
    this.port = port;
    this.#within = machine?.within ?? within;
    const address = machine?.address ?? '127.0.0.1';
    const file = (base: string): string => join(this.#folder, base);
    this.node = join(this.home, node ?? `.nvm/versions/node/${process.version}/bin/node`);
    for (const folder of [dirname(this.node), join(this.home, 'conda/bin'), this.#temporary])
      mkdirSync(folder, { recursive: true });
    writeFileSync(this.node, '');
    const account = `root:x:0:0::${this.home}:/bin/bash`;
    writeFileSync(file('passwd'), readFileSync('/etc/passwd', 'utf8').replace(/^root:.*/m, account));
    writeFileSync(join(this.home, '.bashrc'), bashrc);
    writeFileSync(join(this.home, 'conda/bin/tool'), '#!/bin/sh\necho "base tool $*"\n', { mode: 0o755 });
    for (const [key, secret] of Object.entries({ host: '', user: passphrase }))
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-a', '1', '-N', secret, '-f', file(key)]);
    const PATH = '/usr/bin:/bin';
    const environment = Object.entries({ HOME: this.home, TMPDIR: this.#temporary, PATH, ...variables });
    const server = [
      ...settings, // the first value counts
      `ListenAddress ${address}:${port}`,
      `HostKey ${file('host')}`,
      `AuthorizedKeysFile ${file('user.pub')}`,
      `SetEnv ${environment.map(([key, value]) => `"${key}=${value}"`).join(' ')}`,
      ...['PidFile none', 'StrictModes no', 'AuthenticationMethods publickey', 'DisableForwarding yes'],
      'PermitUserRC no',
    ];
    const client = [
      `Host ${name}`,
      `HostName ${address}`,
      `Port ${port}`,
      `IdentityFile ${file('user')}`,
      `UserKnownHostsFile ${file('known_hosts')}`,
      ...['IdentitiesOnly yes', `BatchMode ${passphrase === '' ? 'yes' : 'no'}`, 'HostKeyAlias sshd'],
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

  /** What is in its temporary folder, and in the cache of rserpool. */
  get scratchFiles(): readonly string[] {
    const cache = join(this.home, '.cache/rserpool');
    return [
      ...readdirSync(`/proc/${this.pid}/root${this.#temporary}`),
      ...(existsSync(cache) ? readdirSync(cache) : []),
    ];
  }

  /** Starts the server again after {@link crash}. */
  async boot(): Promise<void> {
    const config = join(this.#folder, 'sshd_config');
    const paths = [process.execPath, this.#temporary, this.node, join(this.#folder, 'passwd')];
    const mounted = ['unshare', '-m', 'sh', '-c', mounts, ...paths];
    this.#server = new Subprocess([...this.#within, ...mounted, program, '-D', '-e', '-f', config], {
      keptLines: 100,
    });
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
