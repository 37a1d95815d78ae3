import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AccessRules } from '@rserpool/core';
import { credentialFiles, readAccessFile } from 'rserpool';
import { readOptionFile, wrongOption } from '../settings/option-file.ts';
import {
  type Authority,
  authoritySchema,
  firstAuthority,
  rotateAuthority,
  rotateStateKeys,
  shareStateKeys,
  stateKeyText,
} from './authority.ts';
import { type CertifiedKey, certify } from './certificates.ts';

export interface KeyOrder {
  /** For the first access file; empty: all pools. */
  readonly pool: readonly string[];
  readonly days: number;
  readonly renew: boolean;
  readonly rotate: 'authority' | 'state-key' | undefined;
}

export interface KeyReport {
  readonly isNew: boolean;
  readonly credentials: readonly { identity: string; folder: string; expires: Date; isChanged: boolean }[];
  /** Steps that are done of rotations in progress. */
  readonly steps: Readonly<Record<'authority' | 'state-key', number>>;
  /** Pools that have got the state key of others. */
  readonly rekeyed: readonly string[];
}

const authorityFile = 'authority.json';

/**
 * Makes the credentials in a folder fit its access file, and begins with an authority and an access file if there are none. A run that
 * was interrupted is completed by the next one.
 * @throws CommandError or RSerPoolError before anything is changed
 */
export async function updateKeyFolder(folder: string, order: KeyOrder): Promise<KeyReport> {
  const isNew = !existsSync(join(folder, authorityFile));
  if (isNew) checkIsUnused(folder, order);
  const authority = isNew ? await firstAuthority() : readAuthority(join(folder, authorityFile));
  const accessPath = join(folder, credentialFiles.access);
  const needsRules = isNew && !existsSync(accessPath);
  if (!needsRules && order.pool.length > 0)
    throw wrongOption('--pool', `${accessPath} exists already: name the pools there`);
  const access = needsRules ? firstAccessText(order.pool) : readOptionFile('access', accessPath);
  const rules = needsRules ? new AccessRules(access) : readAccessFile(accessPath, () => access);
  checkNames(rules.identities, accessPath);

  const rekeyed = shareStateKeys(authority, rules);
  if (order.rotate === 'authority') await rotateAuthority(authority);
  if (order.rotate === 'state-key') rotateStateKeys(authority);
  writeFiles(folder, {
    ...(isNew && { '.gitignore': `*\n!/${credentialFiles.access}\n` }),
    ...(needsRules && { [credentialFiles.access]: access }),
    [authorityFile]: `${JSON.stringify(authority, undefined, 2)}\n`,
  });

  const credentials = rules.identities.map(async (identity) => {
    const its = join(folder, identity);
    const [issuer] = authority.authorities;
    const { certificate, key } =
      (order.renew ? undefined : validKeyIn(its, identity, issuer)) ??
      (await certify(identity, issuer, order.days));
    const isChanged = writeFiles(its, {
      [credentialFiles.ca]: authority.authorities.map((each) => each.certificate).join(''),
      [credentialFiles.key]: key,
      [credentialFiles.certificate]: certificate,
      [credentialFiles.access]: access,
      [credentialFiles.stateKey]: stateKeyText(authority, rules.servedBy(identity)),
    });
    return { identity, folder: its, expires: new Date(new X509Certificate(certificate).validTo), isChanged };
  });
  const steps = { authority: authority.authoritySteps, 'state-key': authority.stateKeySteps };
  return { isNew, credentials: await Promise.all(credentials), steps, rekeyed: isNew ? [] : rekeyed };
}

/** A second authority would lock out every process that has a credential of the first. */
function checkIsUnused(folder: string, { renew, rotate }: KeyOrder): void {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  if (renew || rotate !== undefined || names.some((name) => name !== credentialFiles.access))
    throw wrongOption(
      folder,
      `there is no ${authorityFile}: name the folder that has it, or make new keys in an empty one`,
    );
}

/** Identities become folders, also where file names ignore case. */
function checkNames(identities: readonly string[], path: string): void {
  const taken = new Set<string>([authorityFile, credentialFiles.access]);
  for (const identity of identities) {
    if (!/^[a-z\d][\w.@-]{0,63}$/i.test(identity) || taken.has(identity.toLowerCase()))
      throw wrongOption(
        path,
        `expected distinct names of up to 64 letters, digits and . _ @ -, got ${JSON.stringify(identity)}`,
      );
    taken.add(identity.toLowerCase());
  }
}

function readAuthority(path: string): Authority {
  const text = readOptionFile('authority', path);
  try {
    return authoritySchema.parse(JSON.parse(text));
  } catch {
    throw wrongOption(path, 'is damaged, or of a newer release'); // the parser's message would quote keys
  }
}

function firstAccessText(pools: readonly string[]): string {
  const wrong = pools.find((pool) => /["\p{Cc}]|\*./u.test(pool));
  if (wrong !== undefined)
    throw wrongOption('--pool', `expected no quotes, and * only at the end, got ${JSON.stringify(wrong)}`);
  const names = pools.map((pool) => (/[\s,#]/.test(pool) ? `"${pool}"` : pool)).join(' ') || '*';
  return `# Who may do what; everything else is denied. A pool's name may end with *.
# Change the file beside ${authorityFile}, run "rserpool keys" again, and copy the folders.
version 1

# identity  role       pools
registrar   registrar
server      serve      ${names}
server      use        ${names}
client      use        ${names}
operator    operate
`;
}

function validKeyIn(folder: string, identity: string, issuer: CertifiedKey): CertifiedKey | undefined {
  try {
    const certificate = readFileSync(join(folder, credentialFiles.certificate), 'utf8');
    const key = readFileSync(join(folder, credentialFiles.key), 'utf8');
    const parsed = new X509Certificate(certificate);
    const isValid =
      parsed.subject === `CN=${identity}` &&
      parsed.verify(new X509Certificate(issuer.certificate).publicKey) &&
      parsed.checkPrivateKey(createPrivateKey(key)) &&
      Date.parse(parsed.validTo) > Date.now();
    return isValid ? { certificate, key } : undefined;
  } catch {
    return undefined; // missing or damaged, so it is made anew
  }
}

/**
 * Replaces each file at once, since processes may be reading them.
 * @param texts undefined removes a file
 * @returns whether any has changed
 */
function writeFiles(folder: string, texts: Readonly<Record<string, string | undefined>>): boolean {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const changes = Object.entries(texts)
    .map(([name, text]) => ({ path: join(folder, name), text }))
    .filter(({ path, text }) => text !== (existsSync(path) ? readFileSync(path, 'utf8') : undefined));
  for (const { path, text } of changes)
    if (text !== undefined) writeFileSync(`${path}.new`, text, { mode: 0o600, flush: true });
  for (const { path, text } of changes) {
    if (text === undefined) rmSync(path);
    else renameSync(`${path}.new`, path);
  }
  return changes.length > 0;
}
