// The hosts and processes of one scenario.
import { randomBytes } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { nowMs } from '../events.ts';
import type { Listing, Operation } from './operations.ts';
import { registrars, serversOf } from './scenarios.ts';
import type { Cut, Host, RegistrarName, Scenario, ServerName } from './scenarios.ts';

export const pools = ['messages', 'ledgers', 'echoes'];

export interface PoolSiteOptions {
  readonly transport: 'tcp' | 'sctp-udp' | 'tls';
  /** A folder that `install` has filled, with credentials in `keys`. */
  readonly project: string;
  /** Gets the output of all processes. */
  readonly logFile: string;
}

export class PoolSite {
  readonly operations: Operation[] = [];
  /** Processes that have ended by themselves. */
  readonly crashes: string[] = [];
  readonly #options: PoolSiteOptions;
  readonly #servers: readonly ServerName[];
  readonly #lan = new Lan();
  readonly #machines = new Map<Host, Machine>();
  readonly #processes = new Map<Host, CliProcess>();
  readonly #stateKey = randomBytes(32).toString('hex');
  #questions = 0;

  constructor(scenario: Scenario, options: PoolSiteOptions) {
    this.#options = options;
    this.#servers = serversOf(scenario);
    for (const [index, host] of [...registrars, ...this.#servers, 'client' as const].entries())
      this.#machines.set(host, this.#lan.machine(index + 1));
  }

  /** Resolves when a registrar or server is ready. @throws Error if it ends before */
  async start(host: Host): Promise<void> {
    const [program = '', ...args] = this.#commandLineOf(host);
    const process = this.#machine(host).runNode(args, this.#environmentOf(identityOf(host)), {
      program: join(this.#options.project, program),
      onLine: (line) => {
        this.log(`${host} ${line}`);
        if (line.startsWith('{"event":"operation"')) this.operations.push(JSON.parse(line) as Operation);
      },
    });
    this.#processes.set(host, process);
    void process.end().then(({ code, stderr }) => {
      if (this.#processes.get(host) === process)
        this.crashes.push(`${host} has ended by itself (${code ?? process.signal}): ${stderr.slice(-1_000)}`);
    });
    if (host !== 'client') await process.event('ready');
  }

  async kill(host: Host): Promise<void> {
    const process = this.#processes.get(host);
    this.#processes.delete(host);
    process?.kill('SIGKILL');
    await process?.end();
  }

  signal(host: Host, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#processes.get(host)?.kill(signal);
  }

  /** Replaces the faults of the network. Packets are dropped where they arrive, so that their sender gets no error. */
  setNetwork(cuts: readonly Cut[], lossPercent = 0): void {
    for (const [host, machine] of this.#machines) {
      const rules = cuts
        .filter(([, to]) => to === host)
        .map(([from]) => `ip saddr ${this.#machine(from).address} drop;`);
      if (lossPercent > 0) rules.push(`iifname eth0 numgen random mod 100 < ${lossPercent} drop;`);
      const chain = `chain inward { type filter hook input priority 0; ${rules.join(' ')} }`;
      machine.exec('nft', `flush ruleset; table inet fault { ${chain}; }`);
    }
  }

  /** The servers that a registrar lists in all pools. @throws Error if it does not run */
  async listedBy(registrar: RegistrarName): Promise<readonly ServerName[]> {
    const process = this.#processes.get(registrar);
    if (process === undefined) throw new Error(`${registrar} does not run`);
    const question = `listing ${++this.#questions}`;
    process.input(`${question}\n`);
    const { addresses } = JSON.parse(await process.line(`"${question}"`)) as Listing;
    return this.#servers.filter((server) => {
      const { address } = this.#machine(server);
      return addresses.filter((ofPool) => ofPool.includes(address)).length === pools.length;
    });
  }

  log(text: string): void {
    appendFileSync(this.#options.logFile, `${nowMs()} ${text}\n`);
  }

  async close(): Promise<void> {
    this.#processes.clear();
    await this.#lan.close();
  }

  #machine(host: Host): Machine {
    const machine = this.#machines.get(host);
    if (machine === undefined) throw new RangeError(`the scenario has no host ${host}`);
    return machine;
  }

  #commandLineOf(host: Host): readonly string[] {
    if (host === 'client') return ['partition-client.js'];
    if (host !== 'r1' && host !== 'r2')
      return ['partition-server.js', host, String(this.#servers.length - this.#servers.indexOf(host))];
    const { address } = this.#machine(host);
    const peer = this.#machine(host === 'r1' ? 'r2' : 'r1').address;
    return ['partition-registrar.js', address, peer];
  }

  #environmentOf(identity: string): Record<string, string> {
    const { transport, project } = this.#options;
    return {
      RSERPOOL_REGISTRAR: registrars.map((registrar) => this.#machine(registrar).address).join(),
      ...(transport === 'tls'
        ? { RSERPOOL_CREDENTIAL: join(project, 'keys', identity) }
        : { RSERPOOL_TRANSPORT: transport, ...(identity === 'server' && { RSERPOOL_KEY: this.#stateKey }) }),
    };
  }
}

function identityOf(host: Host): string {
  if (host === 'client') return host;
  return host === 'r1' || host === 'r2' ? 'registrar' : 'server';
}
