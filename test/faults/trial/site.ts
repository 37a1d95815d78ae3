// The system on trial, set up as the guide says, with default timers. README.md names the exceptions.
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CliEnd, CliProcess } from '@rserpool/testkit/cli-process';
import { Lan } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import type { Journal } from './journal.ts';
import { viewSchema } from './judge.ts';
import type { RegistrarView } from './judge.ts';
import { Member } from './member.ts';
import {
  clientHosts,
  collectorHost,
  frontHost,
  hosts,
  machineHosts,
  runHost,
  services,
  slowHost,
} from './schedule.ts';
import type { Traffic, Transport } from './schedule.ts';
import { ports } from './traffic/web-service.ts';

const access = `registrar registrar
carts serve carts
carts use payments
payments serve payments
files serve files folders Web
ping-pong serve PingPongPool
chains serve chains rows
web use chains rows carts files folders PingPongPool Web
machine serve ScriptingPool
run use ScriptingPool
operator operate
`;
const poolsOf = {
  carts: ['carts'],
  chains: ['chains', 'rows'],
  payments: ['payments'],
  files: ['files', 'folders', 'Web'],
  'ping-pong': ['PingPongPool'],
};
const command = 'node_modules/rserpool/bin/rserpool.js';

export interface SiteOptions {
  readonly transport: Transport;
  readonly traffic: Traffic;
  readonly seed: number;
  /** A folder that `install` has filled. */
  readonly project: string;
  /** An empty folder for this run. */
  readonly folder: string;
  readonly journal: Journal;
}

/** Three hosts and their processes. Another kind of process joins in the constructor, and gets its role in `access`. */
export class Site {
  readonly members: Member[] = [];
  readonly #options: SiteOptions;
  readonly #lan = new Lan();
  readonly #machines = hosts.map((host) => this.#lan.machine(host));
  readonly #stateKey = randomBytes(32).toString('hex');

  constructor(options: SiteOptions) {
    this.#options = options;
    for (const host of hosts) {
      const { address } = this.machine(host);
      const peers = this.#machines.flatMap((other) =>
        other.address === address ? [] : ['--peer', other.address],
      );
      this.#add('registrar', 'registrar', host, (member) => [
        ...[command, 'registrar', '--json', '--id', String(registrarId(member))],
        ...['--asap', address, '--enrp', address, ...peers],
      ]);
    }
    if (options.traffic === 'commits') this.#addCommitTraffic();
    else this.#addMixedTraffic();
  }

  of(role: Member['role']): readonly Member[] {
    return this.members.filter((member) => member.role === role);
  }

  member(name: string): Member {
    const member = this.members.find((each) => each.name === name);
    if (member === undefined) throw new RangeError(`there is no ${name}`);
    return member;
  }

  machine(host: number): Machine {
    const machine = this.#machines[host - 1];
    if (machine === undefined) throw new RangeError(`there is no host ${host}`);
    return machine;
  }

  /** While a file has this path and the ending `.throw` or `.hang`, the server's handlers do so. */
  ailmentPath(name: string): string {
    return join(this.#options.folder, name);
  }

  /** @throws Error if a process does not start */
  async start(): Promise<void> {
    const { folder, transport } = this.#options;
    for (const name of ['keys', 'ledger']) mkdirSync(join(folder, name));
    writeFileSync(join(folder, 'cookie-keys.txt'), `1:${this.#stateKey}\n`, { mode: 0o600 });
    if (transport === 'tls') {
      writeFileSync(join(folder, 'keys/access.txt'), access);
      const { code, stderr } = await this.run(1, undefined, 'keys', join(folder, 'keys'));
      if (code !== 0) throw new Error(`rserpool keys: ${stderr}`);
    }
    for (const roles of [['registrar'], ['server', 'machine'], ['front', 'client', 'ping']] as const)
      await Promise.all(roles.flatMap((role) => this.of(role)).map((member) => member.start()));
  }

  /** Runs an `rserpool` command to its end. */
  run(host: number, identity: string | undefined, ...args: readonly string[]): Promise<CliEnd> {
    const { journal, project } = this.#options;
    const environment = identity === undefined ? {} : this.#environment(identity);
    journal.write(`host-${host}`, `rserpool ${args.join(' ')}`);
    const onLine = (line: string): void => journal.write(`host-${host}`, line);
    return this.machine(host)
      .runNode(args, environment, { program: join(project, command), onLine })
      .end();
  }

  /** Starts `rserpool run` in a folder. */
  runJobs(folder: string, args: readonly string[], onLine: (line: string) => void): CliProcess {
    const program = join(this.#options.project, command);
    return this.machine(runHost).runNode(['run', ...args], this.#environment('run'), {
      program,
      onLine,
      cwd: folder,
    });
  }

  async viewOf({ host }: Member): Promise<RegistrarView> {
    const { code, stdout, stderr } = await this.run(
      host,
      'operator',
      'dump',
      this.machine(host).address,
      '--json',
    );
    if (code !== 0) throw new Error(`registrar-${host} does not tell its state: ${stderr}`);
    return viewSchema.parse(JSON.parse(stdout));
  }

  /** Cents by idempotency key. */
  charges(): ReadonlyMap<string, number> {
    const ledger = join(this.#options.folder, 'ledger');
    const keys = readdirSync(ledger).filter((name) => !name.startsWith('.'));
    return new Map(keys.map((key) => [key, Number(readFileSync(join(ledger, key), 'utf8'))]));
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()));
    await this.#lan.close();
  }

  #addCommitTraffic(): void {
    const { seed, folder } = this.#options;
    for (const host of hosts) this.#add('server', 'chains', host, () => ['chain-server.js']);
    let lives = 0;
    for (const host of clientHosts)
      this.#add('client', 'client', host, () => ['chain-client.js', String(seed), `life ${++lives}`]);
    this.#add('client', 'collector', collectorHost, () => [
      'collector.js',
      String(seed),
      join(folder, 'lane'),
    ]);
  }

  #addMixedTraffic(): void {
    const { seed, folder, transport } = this.#options;
    for (const host of hosts) {
      const pingPong = [
        command,
        'serve',
        'ping-pong',
        '--json',
        '--cookie-keys',
        join(folder, 'cookie-keys.txt'),
      ];
      for (const service of services)
        this.#add('server', service, host, () => (service === 'ping-pong' ? pingPong : ['server.js']));
    }
    const fronts = {
      proxy: ['Web', '--mode', 'http'],
      gateway: ['carts'],
    };
    for (const kind of ['proxy', 'gateway'] as const)
      this.#add('front', kind, frontHost, () => [
        command,
        kind,
        ...fronts[kind],
        '--listen',
        String(ports[kind]),
        '--json',
      ]);
    // The role of `run` is all that it needs.
    for (const host of machineHosts(transport))
      this.#add('machine', 'machine', host, () => [
        command,
        'serve',
        'scripting',
        '--json',
        '--jobs',
        '2',
        '--allow-unsigned',
      ]);
    let lives = 0;
    for (const host of clientHosts)
      this.#add('client', 'client', host, () => [
        'client.js',
        String(seed),
        `life ${++lives}`,
        String(host === frontHost),
      ]);
    this.#add('ping', 'ping', slowHost, () => [
      command,
      'ping',
      '--json',
      '--interval',
      '50ms',
      '--silence',
      '5s',
      '--wait',
      '30s',
    ]);
  }

  #add(
    role: Member['role'],
    kind: string,
    host: number,
    commandLine: (member: Member) => readonly string[],
  ): void {
    const { journal, folder, project } = this.#options;
    const name = `${kind}-${host}`;
    const pools =
      role === 'server' ? poolsOf[kind as keyof typeof poolsOf] : role === 'machine' ? ['ScriptingPool'] : [];
    const environment = {
      ...this.#environment(['server', 'registrar', 'machine'].includes(role) ? kind : 'web'),
      ...(role === 'server' && {
        TRIAL_POOLS: pools.join(),
        TRIAL_ADDRESS: this.machine(host).address,
        TRIAL_AILMENT: this.ailmentPath(name),
        LEDGER: join(folder, 'ledger'),
        RSERPOOL_LABEL: `name=${name}`,
      }),
    };
    // That a machine has starved must not excuse anything in the other pools.
    const nodeOptions = role === 'machine' ? [] : ['--expose-gc', '--import', join(project, 'monitor.js')];
    const spawn = (member: Member, onLine: (line: string) => void): CliProcess => {
      const [program = '', ...args] = commandLine(member);
      return this.machine(host).runNode(args, environment, {
        program: join(project, program),
        nodeOptions,
        onLine,
      });
    };
    this.members.push(new Member({ name, host, role, pools, journal, spawn }));
  }

  #environment(identity: string): Record<string, string> {
    const { transport, folder } = this.#options;
    return {
      RSERPOOL_REGISTRAR: this.#machines.map(({ address }) => address).join(),
      ...(transport === 'tls'
        ? { RSERPOOL_CREDENTIAL: join(folder, 'keys', identity) }
        : {
            RSERPOOL_TRANSPORT: transport,
            RSERPOOL_ALLOW_DRAIN: 'true',
            ...(identity in poolsOf && { RSERPOOL_KEY: this.#stateKey }),
          }),
    };
  }
}

export function registrarId({ host, replacements }: Member): number {
  return 0x1000 * host + replacements;
}
