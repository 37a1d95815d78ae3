import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan } from '@rserpool/testkit/lan';
import { cancelAfterServers } from '../../../../packages/testkit/src/failure-table/poison-table.ts';
import type { PoisonRow } from '../../../../packages/testkit/src/failure-table/poison-table.ts';
import { judge } from './judge.ts';
import { frontPort, host, patienceMs, pool } from './programs/setting.ts';
import type { Outcome } from './programs/setting.ts';
import { Supervisor } from './supervisor.ts';

/** After the request has failed and all servers are back, none may die for this long. It is above the browser client's longest backoff. */
const watchMs = 5_000;
/** Only ends what hangs. */
const requestLimitMs = 240_000;
const icmpFirewall =
  'table ip firewall { chain input { type filter hook input priority 0; ip protocol icmp drop; }; }';

/** A small pool runs empty, so that the request waits for restarts. The proxy and SARA do not wait, and need a server to spare. */
function poolSizeOf({ death, client, maxDeliveryAttempts }: PoisonRow): number {
  if (client.service === 'http' || client.service === 'sip') return 5;
  return death === 'exit' && maxDeliveryAttempts === undefined ? 7 : 3;
}

function frontCommands({ client, maxDeliveryAttempts }: PoisonRow): string[] {
  const limit = maxDeliveryAttempts === undefined ? '' : ` --max-delivery-attempts ${maxDeliveryAttempts}`;
  const gateway = (port: number): string =>
    `gateway ${pool} --listen ${port} --timeout ${patienceMs}ms${limit}`;
  const commands = {
    gateway: [gateway(frontPort)],
    'two gateways': [gateway(frontPort), gateway(frontPort + 1)],
    proxy: [`proxy ${pool} --mode http --listen ${frontPort} --timeout 15s`],
    dispatcher: [`sara dispatcher --pool ${pool} --address ${host}:${frontPort}`],
  };
  return client.front === undefined ? [] : commands[client.front];
}

/** One row's processes, in a network namespace of their own. */
export class PoisonSite {
  readonly #lan = new Lan();
  readonly #machine = this.#lan.machine(1);
  readonly #row: PoisonRow;
  readonly #environment: Readonly<Record<string, string>>;
  readonly #launcher: string;
  readonly #supervisor: Supervisor;
  readonly #client: CliProcess;
  readonly #fronts: CliProcess[] = [];
  readonly #harmless = new Map<string, Outcome>();

  /** @param folder has the compiled programs */
  constructor(row: PoisonRow, folder: string, environment: Readonly<Record<string, string>>) {
    this.#row = row;
    this.#environment = environment;
    this.#launcher = join(folder, 'node_modules/@rserpool/cli/bin/rserpool.js');
    this.#supervisor = new Supervisor(this.#machine, row, { folder, environment });
    const { maxDeliveryAttempts: limit } = row;
    this.#client = this.#machine.runNode(
      [row.clientName],
      { ...environment, ...(limit !== undefined && { MAX_DELIVERY_ATTEMPTS: String(limit) }) },
      { program: join(folder, 'client.mjs') },
    );
  }

  get deaths(): number {
    return this.#supervisor.victims.length;
  }

  async open(): Promise<void> {
    if (this.#row.client.dropsIcmp === true) this.#machine.exec('nft', icmpFirewall);
    await this.#command('registrar').event('ready');
    this.#supervisor.start(poolSizeOf(this.#row));
    await this.#supervisor.restore();
    this.#fronts.push(...frontCommands(this.#row).map((command) => this.#command(command)));
    const readyEvent = this.#row.client.front === 'dispatcher' ? 'active' : 'ready';
    await Promise.all(this.#fronts.map((front) => front.event(readyEvent)));
    await this.#askHarmless('bystander before');
  }

  /** Sends the request that kills. @returns the problems */
  async check(): Promise<string[]> {
    const outcome = await this.#ask('poison');
    let deaths;
    do {
      deaths = this.deaths;
      await this.#supervisor.restore();
      await sleep(watchMs);
    } while (this.deaths > deaths && deaths < 2 * cancelAfterServers);
    await this.#askHarmless('bystander afterwards');
    await this.#askHarmless('culprit afterwards');
    const { victims, problems } = this.#supervisor;
    const poolSize = poolSizeOf(this.#row);
    const log = [this.#client, ...this.#fronts].flatMap(({ stderr }) => stderr.split('\n'));
    return [...problems, ...judge(this.#row, { victims, poolSize, outcome, harmless: this.#harmless, log })];
  }

  close(): Promise<void> {
    this.#supervisor.close();
    return this.#lan.close();
  }

  #command(line: string): CliProcess {
    return this.#machine.runNode([...line.split(' '), '--json'], this.#environment, {
      program: this.#launcher,
    });
  }

  async #askHarmless(name: string): Promise<void> {
    this.#harmless.set(name, await this.#ask(name));
  }

  async #ask(name: string): Promise<Outcome> {
    this.#client.input(`${name}\n`);
    const hang = sleep(requestLimitMs, { result: 'no end' }, { ref: false });
    return (await Promise.race([this.#client.event(name), hang])) as Outcome;
  }
}
