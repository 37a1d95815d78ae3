import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { AddressAnnouncer } from '@rserpool/transport';
import * as z from 'zod';
import { ip, startHelper } from '../forwarding/linux/helper-process.ts';

/** The kernel removes the address after this time, unless we say in time that it stays. So a process that hangs loses it. */
const lifetimeSeconds = 3;
const renewalMs = 500;
/** Neighbours hear of a new owner this often, as long as the former one may still answer them. */
const announcements = 10;

const interfaces = z.array(
  z.object({
    addr_info: z.array(z.object({ local: z.string().optional(), valid_life_time: z.number() })),
  }),
);

/** An address that only the active dispatcher has. */
export class MovingAddress {
  readonly #host: string;
  /** With the length of its prefix, and what `ip` needs to know more. */
  readonly #prefix: string;
  readonly #flags: string;
  readonly #interface: string;
  readonly #announcer: AddressAnnouncer;
  readonly #ip: ChildProcessWithoutNullStreams;
  #timer: NodeJS.Timeout | undefined;

  private constructor(host: string, interfaceName: string, announcer: AddressAnnouncer) {
    this.#host = host;
    const isIpv6 = host.includes(':');
    this.#prefix = `${host}/${isIpv6 ? 128 : 32}`;
    this.#flags = isIpv6 ? ' nodad' : ''; // the kernel would look for a second for another machine that has it
    this.#interface = interfaceName;
    this.#announcer = announcer;
    // After SIGKILL, it removes the address.
    const remove = 'ip -force -batch - ; exec ip address delete "$0" dev "$1"';
    this.#ip = startHelper(`{ ${remove}; } > /dev/null 2>&1`, this.#prefix, interfaceName);
  }

  /** @throws Error if there is no such interface, if it has the address for good, or without root or CAP_NET_ADMIN and CAP_NET_RAW */
  static async open(host: string, interfaceName: string): Promise<MovingAddress> {
    const list = await ip('-json', 'address', 'show', 'dev', interfaceName);
    const own = interfaces.parse(JSON.parse(list)).flatMap(({ addr_info: addresses }) => addresses);
    if (own.some(({ local, valid_life_time: seconds }) => local === host && seconds > lifetimeSeconds))
      throw new Error(
        `${interfaceName} always has the address ${host}, so it cannot move to another machine`,
      );
    await ip('link', 'set', 'dev', interfaceName, 'up'); // which it is, but not everybody may say so
    return new MovingAddress(host, interfaceName, await AddressAnnouncer.open(interfaceName));
  }

  /** Takes the address, and keeps it. @param isWanted asked each time before it is renewed */
  take(isWanted: () => boolean): void {
    clearInterval(this.#timer);
    let renewals = 0;
    const renew = (): void => {
      if (!isWanted()) return;
      const lifetime = `valid_lft ${lifetimeSeconds} preferred_lft ${lifetimeSeconds}`;
      this.#ip.stdin.write(
        `address replace ${this.#prefix} dev ${this.#interface} ${lifetime}${this.#flags}\n`,
      );
      if (renewals++ < announcements) this.#announcer.announce(this.#host);
    };
    renew();
    this.#timer = setInterval(renew, renewalMs);
  }

  release(): void {
    clearInterval(this.#timer);
    this.#ip.stdin.write(`address delete ${this.#prefix} dev ${this.#interface}\n`);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#ip.stdin.end();
    this.#announcer.close();
  }
}
