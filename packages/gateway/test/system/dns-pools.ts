import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Lan, type Machine } from '@rserpool/testkit/lan';

const environment = { RSERPOOL_TRANSPORT: 'tcp' };

/** Enters the servers directly, since thousands of connections to the registrar would cost more than the tests. */
const registrar = `
  import { readFileSync } from 'node:fs';
  import { createServer } from 'node:http';
  import { Registrar, silent } from '${new URL('../../../rserpool/dist/index.js', import.meta.url).href}';
  import { poolHandle } from '${new URL('../../../wire/dist/index.js', import.meta.url).href}';
  const { engine } = await Registrar.start({ registrarId: 1, log: silent });
  let elementId = 0;
  for (const [pool, servers] of Object.entries(JSON.parse(readFileSync(new URL('pools.json', import.meta.url)))))
    for (const addresses of servers)
      engine.handlespace.register(poolHandle(pool), {
        elementId: ++elementId,
        homeRegistrarId: 1,
        registrationLifeMs: Infinity,
        userTransport: { protocol: addresses.length > 1 ? 'sctp' : 'tcp', use: 'data', addresses, port: 8081 },
        policy: { name: 'round-robin' },
      });
  createServer((request, response) => response.end(request.socket.localAddress + '\\n'))
    .listen(8081, '0.0.0.0', () => console.log('registered'));`;

export const ipv4 = (number: number): string => `198.18.${number >> 7}.${1 + (number & 0x7f)}`;

/** One machine with a registrar and round-robin pools. The addresses of {@link ipv4} answer HTTP at port 8081 with themselves. */
export class DnsPools {
  readonly machine: Machine;
  readonly lan = new Lan();
  readonly folder = mkdtempSync(join(tmpdir(), 'dns-'));
  readonly #names: readonly string[];

  /** @param pools by name: the addresses of each server */
  constructor(pools: Readonly<Record<string, readonly (readonly string[])[]>>) {
    this.#names = Object.keys(pools);
    this.machine = this.lan.machine(1);
    this.machine.ip('route', 'add', 'local', '198.18.0.0/16', 'dev', 'lo');
    this.write('pools.json', JSON.stringify(pools));
  }

  /** @returns the file's path */
  write(name: string, text: string): string {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }

  async startRegistrar(): Promise<void> {
    await this.machine.runProgram(this.write('registrar.mjs', registrar), environment).line('registered');
  }

  /** @returns a function that stops it */
  async startDns(...flags: string[]): Promise<() => Promise<unknown>> {
    const dns = this.machine.runWith(environment, 'dns', ...this.#names, ...flags);
    await dns.line('listens');
    return () => {
      dns.kill('SIGTERM');
      return dns.end();
    };
  }

  async close(): Promise<void> {
    await this.lan.close();
    rmSync(this.folder, { recursive: true });
  }
}
