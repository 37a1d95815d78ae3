import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { build } from 'esbuild';
import { refuse } from '../../../scripts/command-line.ts';
import { linkPackages } from '../../support/packed-library.ts';

/**
 * Compiles programs into a folder that lasts as long as this process.
 * @returns that folder, and the variables with which the programs use the transport
 */
export async function preparePrograms(
  entryPoints: string[],
  { transport, checkout }: { readonly transport: string; readonly checkout: string },
): Promise<{ folder: string; environment: Record<string, string> }> {
  if (!['sctp-udp', 'tcp', 'tls'].includes(transport)) refuse('--transport: expected sctp-udp, tcp or tls');
  // It also takes the scratch folders that killed servers leave behind.
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-failure-table-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  linkPackages(folder, resolve(checkout));
  await build({
    entryPoints,
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
  });
  const keyFile = join(folder, 'keys.psk');
  writeFileSync(keyFile, `tests:${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
  const network =
    transport === 'tls' ? { RSERPOOL_TLS_PSK_FILE: keyFile } : { RSERPOOL_TRANSPORT: transport };
  return { folder, environment: { ...network, TMPDIR: folder } };
}
