import { randomBytes } from 'node:crypto';
import type { AccessRules } from '@rserpool/core';
import * as z from 'zod';
import { newAuthority } from './certificates.ts';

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
});

export type Authority = z.infer<typeof authoritySchema>;

export async function firstAuthority(): Promise<Authority> {
  return {
    version: 1,
    authorities: [await newAuthority()],
    authoritySteps: 0,
    stateKeys: [],
    stateKeySteps: 0,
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

/** The file state.key for a server of these pools; undefined for none. */
export function stateKeyText({ stateKeys }: Authority, pools: readonly string[]): string | undefined {
  const group = stateKeys.find((each) => overlap(each.pools, pools));
  return group && `${group.keys.join(',')}\n`;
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
