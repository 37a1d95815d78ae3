// Which address real resolvers put first. They repeat queries for long answers, and sort the addresses.
import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Machine, whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { beforeAll, describe, expect, test } from 'vitest';
import { DnsPools, ipv4 } from './dns-pools.ts';

const ipv6 = (number: number): string => `2001:db8::${number}`;
/** The sizes lie on both sides of each point at which a resolver begins to ask once more. */
const kinds = {
  four: { families: [ipv4], exactUpTo: 24, sizes: [2, 3, 16, 24, 25, 26, 30, 32, 40, 48, 64, 100, 128, 200] },
  six: { families: [ipv6], exactUpTo: 17, sizes: [2, 17, 18, 24, 26, 44, 64] },
  both: { families: [ipv4, ipv6], exactUpTo: 12, sizes: [2, 12, 13, 14, 18, 32] },
  nearfour: { families: [(number: number) => `10.9.0.${number + 2}`], exactUpTo: 0, sizes: [8] },
  nearsix: { families: [(number: number) => `2001:db8:ffff::${number + 2}`], exactUpTo: 0, sizes: [8] },
};
const rows = (['four', 'six', 'both'] as const).flatMap((kind) =>
  kinds[kind].sizes.map((size) => ({ kind, size })),
);

/** Like first-address.c, with Node's c-ares. */
const cAresProgram = `
  import { resolve } from 'node:dns/promises';
  const [name, servers, lookups] = process.argv.slice(2);
  const seen = new Set();
  for (let left = lookups; left > 0 && seen.size < servers; left--) {
    const [first] = await resolve(name, name.startsWith('four') ? 'A' : 'AAAA');
    seen.add(first);
    console.log(first);
  }`;

describe.skipIf(lacks(whyNoNetworks(), missingProgram('gcc', 'musl-gcc', 'unshare')))(
  'the first address',
  () => {
    let client: Machine;
    let resolvConf = '';
    let commands: Record<'glibc' | 'musl' | 'c-ares', string[]>;

    async function firstAddresses(
      resolver: keyof typeof commands,
      kind: string,
      size: number,
    ): Promise<string[]> {
      const withResolvConf = [
        'unshare',
        '--mount',
        'sh',
        '-c',
        'mount --bind "$0" /etc/resolv.conf && exec "$@"',
        resolvConf,
      ];
      const lookup = [...commands[resolver], `${kind}${size}.pool`, `${size}`, `${15 * size}`];
      const [program = '', ...args] = [...client.within, ...withResolvConf, ...lookup];
      const { stdout } = await promisify(execFile)(program, args);
      return stdout.trim().split('\n');
    }

    beforeAll(async () => {
      const entries = Object.entries(kinds).flatMap(([kind, { families, sizes }]) =>
        sizes.map((size) => {
          const servers = Array.from({ length: size }, (_, index) =>
            families.map((family) => family(index + 1)),
          );
          return [`${kind}${size}`, servers] as const;
        }),
      );
      const pools = new DnsPools(Object.fromEntries(entries));
      client = pools.lan.machine(2);
      // Resolvers put addresses without a route last. With a global address of its own, the client prefers IPv6.
      client.ip('addr', 'add', '2001:db8:ffff::2/64', 'dev', 'eth0', 'nodad');
      client.ip('route', 'add', '198.18.0.0/16', 'via', pools.machine.address);
      client.ip('route', 'add', '2001:db8::/64', 'via', pools.machine.ipv6);
      resolvConf = pools.write('resolv.conf', `nameserver ${pools.machine.address}\n`);
      const compile = (compiler: string): string[] => {
        const program = join(pools.folder, compiler);
        execFileSync(compiler, ['-o', program, join(import.meta.dirname, 'first-address.c')]);
        return [program];
      };
      const cAres = [process.execPath, pools.write('c-ares.mjs', cAresProgram)];
      commands = { glibc: compile('gcc'), musl: compile('musl-gcc'), 'c-ares': cAres };
      await pools.startRegistrar();
      await pools.startDns('--listen', '0.0.0.0:53', '--ttl', '0');
      return () => pools.close();
    });

    describe.each(['glibc', 'musl', 'c-ares'] as const)('of %s', (resolver) => {
      test.each(rows)('is that of every server of the pool $kind with $size', async ({ kind, size }) => {
        const firsts = await firstAddresses(resolver, kind, size);
        expect(new Set(firsts).size).toBe(size);
        expect(firsts[0]?.includes(':')).toBe(kind !== 'four');
        if (size <= kinds[kind].exactUpTo) expect(firsts).toHaveLength(size);
      });
    });

    test.each([
      ['glibc', 'nearfour', 1],
      ['glibc', 'nearsix', 1],
      ['musl', 'nearfour', 8],
      ['musl', 'nearsix', 1],
    ] as const)(
      "of %s in the client's subnet, pool %s, is that of %d of 8 servers",
      async (resolver, kind, count) => {
        expect(new Set(await firstAddresses(resolver, kind, 8)).size).toBe(count);
      },
    );
  },
);
