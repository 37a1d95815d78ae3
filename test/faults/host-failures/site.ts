// The LAN and the processes of one row. This process is the host of the peers.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Lan } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { Registrar, silent } from 'rserpool';
import { Host } from './host.ts';
import { Job } from './job.ts';
import { descendantsOf, unlessGone } from './process-table.ts';
import { LogFile, LogPipe } from './program-log.ts';
import { addresses, wordsOf } from './row.ts';
import type { CommandLine, Row } from './row.ts';
import type { RowOrder } from './row-order.ts';

/** Programs look this name up, so that look-ups can fail too. */
const registrarName = 'registrar.test';
const asapPort = 3863;
const enrpPort = 9901;

export interface StartOptions {
  readonly log: 'file' | 'pipe';
  /** Loads programs/fail-nth.ts with this plan, as JSON. */
  readonly injectorPlan?: string;
}

/** One life of the program under test. */
interface Life {
  readonly program: Subprocess;
  readonly log: LogFile | LogPipe;
  readonly sameHost: readonly Subprocess[];
  readonly secondHost: readonly Subprocess[];
}

export class Site {
  readonly row: Row;
  readonly host: Host;
  readonly #order: RowOrder;
  readonly #second: Machine | undefined;
  #life: Life | undefined;
  #registrar: Registrar | undefined;
  #job: Job | undefined;
  #jobs = 0;

  constructor(row: Row, order: RowOrder) {
    this.row = row;
    this.#order = order;
    const lan = new Lan();
    lan.ownMachine(1);
    this.host = new Host(lan.machine(2), join(process.cwd(), 'disk'));
    this.#second = row.companions?.secondHost && lan.machine(3);
    writeFileSync('hosts', `127.0.0.1 localhost\n${addresses.peers} ${registrarName}\n`);
    execFileSync('mount', ['--bind', 'hosts', '/etc/hosts']);
  }

  get isStarted(): boolean {
    return this.#life !== undefined;
  }

  /** @throws Error if the program has not been started */
  get life(): Life {
    if (this.#life === undefined) throw new Error('the program has not been started');
    return this.#life;
  }

  get processes(): readonly Subprocess[] {
    const { program, sameHost, secondHost } = this.life;
    return [program, ...sameHost, ...secondHost];
  }

  /** Starts the program and its companions, and does not wait for them. */
  start(options: StartOptions): void {
    const logPath = join(this.host.disk, 'log');
    const log = options.log === 'file' ? new LogFile(logPath) : new LogPipe(logPath);
    const { sameHost = [], secondHost = [] } = this.row.companions ?? {};
    const second = this.#second;
    this.#life = {
      log,
      program: this.#startProgram(log.path, options.injectorPlan),
      sameHost: sameHost.map((line) => this.#startCompanion(this.host.machine, line)),
      secondHost: second === undefined ? [] : secondHost.map((line) => this.#startCompanion(second, line)),
    };
  }

  /** Also kills the children, whose clean-up would otherwise overlap the next life, and so removes their addresses itself. */
  async stop(): Promise<void> {
    if (this.#life === undefined) return;
    await this.#job?.end();
    for (const pid of descendantsOf(process.pid)) unlessGone(() => process.kill(pid, 'SIGKILL'));
    await Promise.all(this.processes.map(({ ended }) => ended));
    for (const machine of [this.host.machine, this.#second])
      machine?.ip('address', 'flush', 'to', `${addresses.virtual}/32`);
    this.#life.log.remove();
    this.#life = undefined;
  }

  /** Ends the peers of the last job. */
  async newJob(registrar: 'same' | 'new'): Promise<Job> {
    await this.#job?.end();
    this.#jobs++;
    const needsRegistrar = registrar === 'new' || this.#registrar === undefined;
    if (needsRegistrar && this.row.isRegistrar !== true) await this.#replaceRegistrar();
    const registrarHost = this.row.isRegistrar === true ? this.host.address : addresses.peers;
    const discovery =
      this.row.usesMulticast === true ? { announce: {} } : { registrars: [`${registrarHost}:${asapPort}`] };
    const { program, secondHost } = this.life;
    const network = { ...discovery, log: silent };
    this.#job = new Job({ number: this.#jobs, host: this.host, program, secondHost, network });
    return this.#job;
  }

  /** With multicast, each registrar has a new port, so that only its announcements lead to it. */
  async #replaceRegistrar(): Promise<void> {
    await this.#registrar?.stop();
    const usesMulticast = this.row.usesMulticast === true;
    this.#registrar = await Registrar.start({
      asap: `${addresses.peers}:${usesMulticast ? asapPort + 100 + this.#jobs : asapPort}`,
      enrp: `${addresses.peers}:${enrpPort}`,
      log: silent,
      ...(usesMulticast && { announce: {} }),
    });
  }

  #startProgram(logPath: string, injectorPlan: string | undefined): Subprocess {
    const { program, printsResults, nodeOptions = [] } = this.row;
    const { disk, machine } = this.host;
    const isInjected = injectorPlan !== undefined;
    const injector = isInjected ? ['--import', join(this.#order.programs, 'fail-nth.js')] : [];
    const redirect = printsResults === true ? 'exec "$@" 2>>"$0"' : 'exec "$@" >>"$0" 2>&1';
    const command = this.#commandOf(program, [...injector, ...nodeOptions]);
    return new Subprocess([...machine.within, 'sh', '-c', redirect, logPath, ...command], {
      name: 'the program',
      cwd: disk,
      env: { ...this.#environment(disk), FAIL_NTH: injectorPlan },
      ipc: isInjected,
    });
  }

  #startCompanion(machine: Machine, line: CommandLine): Subprocess {
    const env = this.#environment(process.cwd());
    return new Subprocess([...machine.within, ...this.#commandOf(line, [])], { env });
  }

  #commandOf(line: CommandLine, nodeOptions: readonly string[]): readonly string[] {
    const { checkout, programs } = this.#order;
    const [first, ...args] = wordsOf(line);
    const file =
      first === 'rserpool'
        ? join(checkout, 'packages/cli/bin/rserpool.js')
        : join(programs, args.shift() ?? '');
    return [process.execPath, ...nodeOptions, file, ...args];
  }

  /** This process has the variables that choose the transport. */
  #environment(home: string): NodeJS.ProcessEnv {
    const discovery =
      this.row.usesMulticast === true
        ? { RSERPOOL_ANNOUNCE: 'true' }
        : { RSERPOOL_REGISTRAR: `${registrarName}:${asapPort}` };
    return { ...process.env, ...discovery, HOME: home, TMPDIR: home };
  }
}
