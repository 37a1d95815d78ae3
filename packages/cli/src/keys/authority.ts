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
  /** Identities that share keys for the state of sessions, because they can serve the same pool. */
  stateKeys: z.array(z.object({ identities: z.array(z.string()), keys: z.tuple([z.string()], z.string()) })),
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
 * Gives each identity that may serve the keys of those with which it shares a pool, or keys of its own.
 * @returns identities whose keys have changed, since the rules now join groups that were apart
 */
export function shareStateKeys(authority: Authority, rules: AccessRules): readonly string[] {
  const before = authority.stateKeys;
  const left = new Set(rules.identities.filter((identity) => rules.allows(identity, 'serve')));
  // Kept, so that a rule that was removed by mistake costs no session.
  const groups = before.map(({ identities, keys }) => ({
    identities: identities.filter((each) => !left.has(each)),
    keys,
  }));
  const changed: string[] = [];
  for (const first of left) {
    const together = new Set([first]);
    for (const member of together) {
      left.delete(member);
      for (const other of left) if (rules.serveTogether(member, other)) together.add(other);
    }
    const [oldest, ...others] = before.filter(({ identities }) =>
      identities.some((each) => together.has(each)),
    );
    changed.push(...others.flatMap(({ identities }) => identities.filter((each) => together.has(each))));
    const group = groups.find(({ keys }) => keys === oldest?.keys);
    if (group === undefined) groups.push({ identities: [...together], keys: [newStateKey()] });
    else group.identities.push(...together);
  }
  authority.stateKeys = groups.filter(({ identities }) => identities.length > 0);
  return changed;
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
