import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { Lan } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { until } from '@rserpool/testkit/until';
import { expect, onTestFinished } from 'vitest';
import type { DispatcherStatus } from '../../src/index.ts';

export const address = '10.9.0.100';
export const words = (line: string): string[] => line.split(' ');
const echoServer = "require('net').createServer((s) => s.on('error', () => {}).pipe(s)).listen(7000)";
const echoClient = `const s = require('net').connect(7000, '${address}').end('hi');
  s.on('data', () => process.exit()); setTimeout(() => process.exit(1), 3000);`;

/** A registrar and a client on one machine, a server on another, and two machines for dispatchers. */
export class Site {
  readonly lan = new Lan();
  readonly folder = mkdtempSync(join(tmpdir(), 'rserpool-sara-host-'));
  readonly client = this.lan.machine(7);
  readonly server = this.lan.machine(11);
  readonly machines = [this.lan.machine(2), this.lan.machine(3)] as const;
  readonly common = words(`--registrar ${this.client.address} --json`);
  #interfaceIndex = 60;

  static async start(): Promise<Site> {
    const site = new Site();
    onTestFinished(async () => {
      await site.lan.close();
      rmSync(site.folder, { recursive: true });
    });
    writeFileSync(join(site.folder, 'keys'), `sara:${'42'.repeat(32)}\n`, { mode: 0o600 });
    const { address: host, ipv6 } = site.client;
    await site.client
      .run(...words(`registrar --asap ${host} --asap [${ipv6}] --enrp ${host} --json`))
      .event('ready');
    return site;
  }

  async startSipServer(): Promise<void> {
    await this.server
      .run(...words(`sara answer --address ${this.server.address}:5060`), ...this.common)
      .event('ready');
  }

  /** @returns its `sara node` */
  async startTcpServer(): Promise<CliProcess> {
    this.server.start(process.execPath, '-e', echoServer);
    const node = this.server.run(
      ...words(`sara node --service tcp:7000 --address ${address}`),
      ...this.common,
    );
    await node.event('registered');
    return node;
  }

  /** Programs in the site's folder take the place of the system's. */
  startDispatcher(machine: Machine, options: string, program?: string): CliProcess {
    return machine.runNode(
      [
        ...words(`sara dispatcher --admission calls --suspect-after 10 --http 0.0.0.0 ${options}`),
        ...this.common,
      ],
      { PATH: `${this.folder}:${process.env['PATH'] ?? ''}` },
      program === undefined ? {} : { program },
    );
  }

  /** Starts one dispatcher of the pair. @param program the command of another release */
  startPartner(index: 0 | 1, options: string, program?: string): CliProcess {
    const id = 2 + index;
    const partner = `--listen 10.9.0.${id} --partner 10.9.0.${5 - id} --partner-keys ${join(this.folder, 'keys')}`;
    return this.startDispatcher(
      this.machines[index],
      `${options} --id ${id} ${partner} --takeover-after 2`,
      program,
    );
  }

  /** The first one is active. */
  async startPair(
    options: string,
    programs: readonly (string | undefined)[] = [],
  ): Promise<readonly [CliProcess, CliProcess]> {
    const active = this.startPartner(0, options, programs[0]);
    await active.event('active');
    const standby = this.startPartner(1, options, programs[1]);
    await Promise.all([active, standby].map((each) => each.event('standby-ready')));
    return [active, standby];
  }

  restoreInterface(machine: Machine): void {
    machine.addInterface(this.#interfaceIndex++);
  }

  /** Makes calls until one has audio. */
  async call(): Promise<void> {
    const people = this.client.run(...words(`sara call --address ${address} --calls 1 --json`));
    await people.event('talking');
    people.kill('SIGINT');
    await people.end();
  }

  /** Begins a call or a connection that is never made again. @returns waits until it carries data again */
  async converse(protocol: 'sip' | 'tcp'): Promise<() => Promise<void>> {
    const program = fileURLToPath(new URL('patient-client.js', import.meta.url));
    const client = this.client.runNode([protocol, this.client.address, address], {}, { program });
    const goesOn = async (): Promise<void> => {
      await sleep(100); // what was printed earlier has been read
      const from = client.stdout.length;
      await until(() => client.stdout.includes('ended') || client.stdout.includes('echo\n'.repeat(15), from));
      expect(client.stdout).not.toContain('ended');
    };
    await goesOn();
    return goesOn;
  }

  async echo(): Promise<void> {
    await until(() => this.client.exec(process.execPath, '-e', echoClient) === '');
  }
}

export function read(machine: Machine, path: string): { status: number; body: string } {
  const program = `fetch('http://127.0.0.1:8060${path}').then(async (r) => console.log(JSON.stringify({ status: r.status, body: await r.text() })))`;
  return JSON.parse(machine.exec(process.execPath, '-e', program)) as { status: number; body: string };
}

export const stateOf = (machine: Machine): DispatcherStatus =>
  JSON.parse(read(machine, '/state').body) as DispatcherStatus;
export const hasAddress = (machine: Machine): boolean =>
  machine.ip('-oneline', 'address').includes(`${address}/`);
