import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { Program } from './program.ts';
import type { Place } from './two-hosts.ts';

const folders = ['/usr/bin', '/usr/sbin'];

/** Runs a program of RSPLIB. */
export class RsplibProgram extends Program {
  /** If the program is not installed, exits with code 77 and the reason. */
  constructor(place: Place, program: string, ...options: readonly string[]) {
    if (!folders.some((folder) => existsSync(`${folder}/${program}`))) {
      console.log(`${program} is not installed (packages rsplib-registrar, rsplib-services, rsplib-tools)`);
      process.exit(77);
    }
    const input = program === 'rspterminal' ? 'pipe' : 'ignore';
    super([...place.command, program, '-asapannounce=off', '-logcolor=off', ...options], input);
  }
}

/** Gives this machine an address, because RSPLIB's programs do not use those of loopback. */
export function addAddress(address: string): void {
  for (const command of [
    'link add name dummy0 type dummy',
    `address add ${address}/24 dev dummy0`,
    'link set dummy0 up multicast on',
  ])
    execFileSync('ip', command.split(' '));
}
