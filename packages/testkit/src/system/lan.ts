import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { CliProcess } from './cli-process.ts';
import type { CliProcessOptions } from './cli-process.ts';

const defaultInterfaceIndex = 50;

let lans = 0;

/** Runs `ip`. @returns its output @throws Error with what it says */
function ip(...args: readonly (string | number)[]): string {
  const { status, stdout, stderr, error } = spawnSync('ip', args.map(String), { encoding: 'utf8' });
  if (status !== 0) throw new Error(`ip ${args.join(' ')}: ${error?.message ?? stderr}`);
  return stdout;
}

/** The reason why this machine cannot create networks; undefined if it can. */
export function whyNoNetworks(): string | undefined {
  if (process.platform !== 'linux') return 'network namespaces are Linux only';
  if (process.getuid?.() !== 0) return 'network namespaces need root';
  const name = `rserpool-${process.pid}-try`;
  try {
    ip('netns', 'add', name);
    ip('netns', 'del', name);
    return undefined;
  } catch (error) {
    return String(error);
  }
}

export interface LanOptions {
  /** Whether its processes get RSERPOOL_INSECURE=true. Turn it off to run the manual as written, or to test that default. Default: true. */
  readonly insecure?: boolean;
}

/** Virtual machines on one switch. Each is a network namespace. */
export class Lan {
  readonly #name = `rserpool-${process.pid}-${++lans}`;
  readonly #machines: Machine[] = [];
  readonly #variables: readonly string[];

  constructor({ insecure = true }: LanOptions = {}) {
    this.#variables = insecure ? ['RSERPOOL_INSECURE=true'] : [];
    ip('netns', 'add', this.#name);
    ip('-n', this.#name, 'link', 'add', 'switch', 'type', 'bridge');
    ip('-n', this.#name, 'link', 'set', 'switch', 'up');
  }

  /**
   * A machine with 10.9.0.`number` at its interface eth0.
   * @param interfaceIndex of eth0: interfaces are listed in this order
   */
  machine(number: number, interfaceIndex = defaultInterfaceIndex): Machine {
    ip('netns', 'add', `${this.#name}-${number}`);
    return this.#connect(number, interfaceIndex);
  }

  /** Makes the network namespace of this process a machine. The process must have an empty one, as from `unshare --net`. */
  ownMachine(number: number): Machine {
    ip('netns', 'attach', `${this.#name}-${number}`, process.pid);
    return this.#connect(number, defaultInterfaceIndex);
  }

  /** Kills all processes, and removes the machines. */
  async close(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => machine.end()));
    ip('netns', 'del', this.#name);
  }

  #connect(number: number, interfaceIndex: number): Machine {
    const machine = new Machine(
      this.#name,
      `${this.#name}-${number}`,
      number,
      interfaceIndex,
      this.#variables,
    );
    this.#machines.push(machine);
    return machine;
  }
}

export class Machine {
  readonly address: string;
  readonly ipv6: string;
  readonly #switch: string;
  readonly #port: string;
  readonly #name: string;
  readonly #variables: readonly string[];
  readonly #processes: CliProcess[] = [];
  readonly #programs: ChildProcess[] = [];

  constructor(
    switchName: string,
    name: string,
    number: number,
    interfaceIndex: number,
    variables: readonly string[],
  ) {
    this.address = `10.9.0.${number}`;
    this.ipv6 = `fd09::${number}`;
    this.#switch = switchName;
    this.#port = `port${number}`;
    this.#name = name;
    this.#variables = variables;
    this.ip('link', 'set', 'lo', 'up');
    this.addInterface(interfaceIndex);
  }

  /** Runs the command that follows it on this machine. */
  get within(): readonly string[] {
    return ['ip', 'netns', 'exec', this.#name, 'env', ...this.#variables];
  }

  /** Runs `ip` on this machine. */
  ip(...args: readonly (string | number)[]): string {
    return ip('-n', this.#name, ...args);
  }

  /** Runs a program on this machine to its end. @returns its output @throws Error with what it says */
  exec(program: string, ...args: readonly string[]): string {
    return ip(...this.within.slice(1), program, ...args);
  }

  /**
   * Creates eth0 with its addresses and its cable. A test calls this after it has deleted eth0.
   * @param properties further arguments of `ip link add`
   */
  addInterface(interfaceIndex: number, address = this.address, properties: readonly string[] = []): void {
    const cable = ['peer', 'name', this.#port, 'netns', this.#switch];
    this.ip('link', 'add', 'name', 'eth0', 'index', interfaceIndex, ...properties, 'type', 'veth', ...cable);
    this.ip('addr', 'add', `${address}/24`, 'dev', 'eth0');
    this.ip('addr', 'add', `${this.ipv6}/64`, 'dev', 'eth0', 'nodad');
    this.ip('link', 'set', 'eth0', 'up');
    ip('-n', this.#switch, 'link', 'set', this.#port, 'master', 'switch');
    this.plug('up');
  }

  /** Adds the bridge that Docker creates, with the same address on every machine. */
  addDockerBridge(interfaceIndex: number): void {
    this.ip('link', 'add', 'index', interfaceIndex, 'name', 'docker0', 'type', 'bridge');
    this.ip('addr', 'add', '172.17.0.1/16', 'dev', 'docker0');
    this.ip('link', 'set', 'docker0', 'up');
    this.ip('link', 'add', 'name', 'container', 'type', 'veth', 'peer', 'name', 'inside');
    this.ip('link', 'set', 'container', 'master', 'docker0', 'up');
    this.ip('link', 'set', 'inside', 'up');
  }

  /** Replaces the address, as DHCP can do. */
  changeAddress(address: string): void {
    this.ip('addr', 'flush', 'dev', 'eth0', 'scope', 'global');
    this.ip('addr', 'add', `${address}/24`, 'dev', 'eth0');
  }

  /** Pulls the cable of eth0, or puts it back. */
  plug(state: 'up' | 'down'): void {
    ip('-n', this.#switch, 'link', 'set', this.#port, state);
  }

  /** Silently drops larger packets from and to this machine, as a tunnel behind a firewall does. */
  limitPackets(sizeBytes: number): void {
    ip('-n', this.#switch, 'link', 'set', this.#port, 'mtu', sizeBytes);
  }

  /** Limits the rate from and to this machine. Packets that would wait for longer than `queueMs` are dropped. */
  limitRate(bitsPerSecond: number, queueMs: number): void {
    const bucket = ['root', 'tbf', 'rate', `${bitsPerSecond}bit`, 'burst', '16k', 'latency', `${queueMs}ms`];
    this.exec('tc', 'qdisc', 'replace', 'dev', 'eth0', ...bucket);
    ip('netns', 'exec', this.#switch, 'tc', 'qdisc', 'replace', 'dev', this.#port, ...bucket);
  }

  /** Writes the /etc/hosts of this machine. Call it before the first process starts. */
  setHosts(...lines: readonly string[]): void {
    mkdirSync(this.#etc, { recursive: true });
    writeFileSync(`${this.#etc}/hosts`, ['127.0.0.1 localhost', ...lines, ''].join('\n'));
  }

  /** Starts any other program on this machine. */
  start(program: string, ...args: readonly string[]): ChildProcess {
    const started = spawn('ip', [...this.within.slice(1), program, ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#programs.push(started);
    return started;
  }

  /** Starts an `rserpool` process on this machine. */
  run(...args: readonly string[]): CliProcess {
    return this.runNode(args);
  }

  /** Starts an `rserpool` process with these variables. */
  runWith(environment: Readonly<Record<string, string>>, ...args: readonly string[]): CliProcess {
    return this.runNode(args, environment);
  }

  /** Starts another program for Node. */
  runProgram(program: string, environment: Readonly<Record<string, string>>): CliProcess {
    return this.runNode([], environment, { program });
  }

  /** Starts `rserpool`, or the program of the options. */
  runNode(
    args: readonly string[],
    environment: Readonly<Record<string, string>> = {},
    { cwd, ...options }: Omit<CliProcessOptions, 'within'> & { readonly cwd?: string } = {},
  ): CliProcess {
    const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    const within = [...this.within, 'env', ...(cwd === undefined ? [] : ['-C', cwd]), ...variables];
    const started = new CliProcess(args, { ...options, within });
    this.#processes.push(started);
    return started;
  }

  async end(): Promise<void> {
    for (const each of [...this.#processes, ...this.#programs]) each.kill('SIGKILL');
    await Promise.all(this.#processes.map((each) => each.end()));
    ip('netns', 'del', this.#name);
    rmSync(this.#etc, { recursive: true, force: true });
  }

  get #etc(): string {
    return `/etc/netns/${this.#name}`;
  }
}
