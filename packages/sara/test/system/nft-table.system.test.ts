import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { silent } from '@rserpool/pool';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { NftTable } from '../../src/forwarding/linux/nft-table.ts';

const rule = 'add rule netdev sara known udp dport @flows accept';
const needs = 'the kernel cannot relay packets, for which it needs nftables, and root or CAP_NET_ADMIN';

/** Puts a script in the place of `nft`. */
function replaceNft(script: string): void {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-nft-'));
  writeFileSync(join(folder, 'nft'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', `${folder}${delimiter}${process.env['PATH'] ?? ''}`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
}

/** Like nft 1.0.6, it writes the first line of its complaint in two pieces, and then carries on. */
const rejecting = (cause: string): string => `read -r command
printf 'Error: ' >&2; sleep 0.1; echo '${cause}' >&2; sleep 0.1
printf '%s\\n    ^^^^\\n' "$command" >&2
echo 'payload expression'
cat > /dev/null`;

describe.skipIf(lacks(missingLinux('nftables')))('a table that cannot be created', () => {
  test.each([
    [
      'a rejected rule',
      rejecting('Could not process rule: Invalid argument'),
      `the kernel cannot relay packets, because nftables rejects '${rule}': Error: Could not process rule: Invalid argument`,
    ],
    [
      'a missing privilege',
      rejecting('Could not process rule: Operation not permitted'),
      `${needs}: Error: Could not process rule: Operation not permitted`,
    ],
    ['last words without a line end', 'printf "no netlink" >&2; exit 3', `${needs}: no netlink`],
    ['a silent exit', 'exit 3', `${needs}: exit code 3`],
  ])('names its cause: %s', async (_name, script, message) => {
    replaceNft(script);
    const table = new NftTable({ create: rule, onCreated: () => undefined, log: silent });
    await expect(table.start()).rejects.toThrow(new Error(message));
  });
});
