import { randomBytes } from 'node:crypto';
import type { AccessRules } from '@rserpool/pool-engine';
import * as z from 'zod';
import { newAuthority } from './certificates.ts';
import type { ExposedStateKey } from './key-report.ts';

const certifiedKey = z.object({ certificate: z.string(), key: z.string() });
/** Steps of a rotation that are done. In the first everybody learns the new secret, in the second uses it, in the third forgets the old. */
const steps = z.int().min(0).max(2);

/** The file authority.json. In each list the first one is used, and all are accepted. */
export const authoritySchema = z.object({
  version: z.literal(1),
  authorities: z.tuple([certifiedKey], certifiedKey),
  authoritySteps: steps,
  /** Keys for the state of sessions. They belong to pools, so that they outlast the names of identities. */
  stateKeys: z.array(z.object({ pools: z.array(z.string()), keys: z.tuple([z.string()], z.string()) })),
  stateKeySteps: steps,
  /** Who has been given which of the state keys. A stored file may lack it; see folder-without-holders.ts. */
  holders: z.array(z.object({ identity: z.string(), keys: z.array(z.string()) })).optional(),
  /** A run notes here what it is doing, until it has written all credentials. */
  unfinished: z
    .object({
      isNew: z.boolean(),
      renew: z.boolean(),
      rotated: z.array(z.enum(['authority', 'state-key'])),
      rekeyed: z.array(z.string()),
      /** Identities with new files. */
      changed: z.array(z.string()),
    })
    .optional(),
});

export type Authority = z.infer<typeof authoritySchema>;

export async function firstAuthority(): Promise<Authority> {
  return {
    version: 1,
    authorities: [await newAuthority()],
    authoritySteps: 0,
    stateKeys: [],
    stateKeySteps: 0,
    holders: [],
  };
}

export async function rotateAuthority(authority: Authority): Promise<void> {
  authority.authorities = rotated(authority.authorities, authority.authoritySteps, await newAuthority());
  authority.authoritySteps = (authority.authoritySteps + 1) % 3;
}

export function rotateStateKeys(authority: Authority): void {
  for (const group of authority.stateKeys)
    group.keys = rotated(group.keys, authority.stateKeySteps, newStateKey());
  authority.stateKeySteps = (authority.stateKeySteps + 1) % 3;
}

/**
 * Gives keys to all pools that may be served. A credential has one set, so the pools of one identity share theirs.
 * @returns pools whose keys have changed, since the rules now join them with others
 */
export function shareStateKeys(authority: Authority, rules: AccessRules): readonly string[] {
  const changed: string[] = [];
  for (const pools of rules.identities.map((identity) => rules.servedBy(identity))) {
    if (pools.length === 0) continue;
    const [oldest, ...others] = authority.stateKeys.filter((group) => overlap(group.pools, pools));
    const joined = others.flatMap((group) => group.pools);
    changed.push(...joined);
    authority.stateKeys = authority.stateKeys.filter((group) => !others.includes(group));
    if (oldest === undefined) authority.stateKeys.push({ pools: [...pools], keys: [newStateKey()] });
    else oldest.pools = [...new Set([...oldest.pools, ...joined, ...pools])];
  }
  // A pattern that was narrowed no longer hands its key to new pools. One that nobody serves stays, as its rule may come back.
  const served = rules.identities.flatMap((identity) => rules.servedBy(identity));
  for (const group of authority.stateKeys)
    group.pools = group.pools.filter((pool) => served.includes(pool) || !overlap([pool], served));
  return changed;
}

/** The state keys for a server of these pools. */
export function stateKeysOf({ stateKeys }: Authority, pools: readonly string[]): readonly string[] {
  return stateKeys.find((each) => overlap(each.pools, pools))?.keys ?? [];
}

/** The file ca.crt. */
export function trustedText({ authorities }: Authority): string {
  return authorities.map(({ certificate }) => certificate).join('');
}

/** Remembers that an identity has got these keys, and forgets keys that no pool has any more. */
export function noteHolder(authority: Authority, identity: string, keys: readonly string[]): void {
  const inUse = authority.stateKeys.flatMap((group) => group.keys);
  const held = new Map(authority.holders?.map((holder) => [holder.identity, holder.keys]));
  held.set(identity, [...(held.get(identity) ?? []), ...keys]);
  authority.holders = [...held]
    .map(([name, its]) => ({ identity: name, keys: inUse.filter((key) => its.includes(key)) }))
    .filter((holder) => holder.keys.length > 0);
}

/** The keys of pools that are served, in the hands of identities that would not get them now. */
export function exposedStateKeys(authority: Authority, rules: AccessRules): readonly ExposedStateKey[] {
  const { holders = [], stateKeys, stateKeySteps } = authority;
  return stateKeys.flatMap(({ pools, keys }) => {
    const serves = (identity: string): boolean => overlap(pools, rules.servedBy(identity));
    if (!rules.identities.some(serves)) return [];
    const lasting = (stateKeySteps === 1 ? keys[1] : undefined) ?? keys[0];
    return holders
      .filter((holder) => !serves(holder.identity) && holder.keys.some((key) => keys.includes(key)))
      .map(({ identity, keys: held }) => {
        // Who has the key that a rotation in progress brings in needs another rotation after it.
        const stepsLeft = ((3 - stateKeySteps) % 3) + (held.includes(lasting) ? 3 : 0);
        return { identity, pools, stepsLeft };
      });
  });
}

function overlap(patterns: readonly string[], others: readonly string[]): boolean {
  const covers = (one: string, other: string): boolean =>
    one.endsWith('*') ? other.startsWith(one.slice(0, -1)) : one === other;
  return patterns.some((one) => others.some((other) => covers(one, other) || covers(other, one)));
}

function rotated<Secret>(
  [used, other]: readonly [Secret, ...Secret[]],
  stepsDone: number,
  fresh: Secret,
): [Secret, ...Secret[]] {
  if (stepsDone === 0) return [used, fresh];
  return stepsDone === 1 && other !== undefined ? [other, used] : [used];
}

function newStateKey(): string {
  return randomBytes(32).toString('hex');
}
