// The host of the program under test: its network and its disk, and the means to break them.
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from '@rserpool/testkit/lan';

const diskSize = '16m';
const pageBytes = 4_096;

export class Host {
  readonly machine: Machine;
  /** A small file system, for the program's log, its files and its temporary folder. */
  readonly disk: string;
  #address: string;
  #nextHostNumber = 20;
  #nextInterfaceIndex = 60;
  readonly #macAddress: string;

  constructor(machine: Machine, disk: string) {
    this.machine = machine;
    this.disk = disk;
    this.#address = machine.address;
    this.#macAddress = this.#readInterface('address');
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskSize}`, 'disk', disk]);
  }

  /** Where peers reach the host now. */
  get address(): string {
    return this.#address;
  }

  get interfaceIndex(): number {
    return Number(this.#readInterface('ifindex'));
  }

  /** The IPv4 addresses that the kernel lists, except loopback. */
  listAddresses(): readonly string[] {
    const list = this.machine.ip('-4', '-oneline', 'address', 'show', 'scope', 'global');
    return list.match(/(?<=inet )[\d.]+/g) ?? [];
  }

  /** The addresses, neighbours and listening sockets, for the report of a stuck program. */
  describeNetwork(): string {
    const sockets = this.machine.exec('ss', '--listening', '--tcp', '--udp', '--numeric', '--no-header');
    return (this.machine.ip('-brief', 'address') + this.machine.ip('neighbour') + sockets).trimEnd();
  }

  hasInterface(): boolean {
    return this.machine.ip('-oneline', 'link', 'show').includes('eth0');
  }

  removeAddresses(): void {
    this.machine.ip('address', 'flush', 'dev', 'eth0', 'scope', 'global');
  }

  addAddress(address: string): void {
    this.machine.ip('address', 'add', `${address}/24`, 'dev', 'eth0');
  }

  unusedAddress(): string {
    return `10.9.0.${this.#nextHostNumber++}`;
  }

  replaceAddress(address: string): void {
    this.machine.changeAddress(address);
    this.#address = address;
  }

  deleteInterface(): void {
    this.machine.ip('link', 'delete', 'eth0');
  }

  /** The new interface has the old name, IP address and MAC address, like a VLAN that is reconfigured. Only its index differs. */
  createInterface(): void {
    this.machine.addInterface(this.#nextInterfaceIndex++, this.#address, ['address', this.#macAddress]);
  }

  /** Drops all output in the firewall, so that sending a datagram fails with EPERM. */
  rejectSends(): void {
    const chain = 'chain output { type filter hook output priority 0; policy drop; }';
    this.machine.exec('nft', `table inet failure { ${chain}; }`);
  }

  allowSends(): void {
    this.machine.exec('nft', 'delete table inet failure');
  }

  /** Sends one datagram to the discard port of the host itself. */
  canSend(): boolean {
    const script = 'if echo > /dev/udp/127.0.0.1/9; then echo sent; fi';
    return this.machine.exec('bash', '-c', script).trim() === 'sent';
  }

  /** Also pads the program's files, because a file could still grow to the end of its last page. */
  fillDisk(): void {
    const files = readdirSync(this.disk, { withFileTypes: true }).filter((entry) => entry.isFile());
    appendUntilFull(this.#ballast, Buffer.alloc(256 * pageBytes));
    for (const { name } of files) appendUntilFull(join(this.disk, name), Buffer.alloc(pageBytes, '\n'));
  }

  clearDisk(): void {
    rmSync(this.#ballast);
  }

  isDiskFull(): boolean {
    return statfsSync(this.disk).bavail === 0;
  }

  get #ballast(): string {
    return join(this.disk, 'ballast');
  }

  /** `ip netns exec` mounts the /sys of the machine. */
  #readInterface(property: string): string {
    return this.machine.exec('cat', `/sys/class/net/eth0/${property}`).trim();
  }
}

function appendUntilFull(path: string, bytes: Buffer): void {
  try {
    for (;;) appendFileSync(path, bytes);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}
