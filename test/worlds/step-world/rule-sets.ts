// Which processes of a world follow the rules of `rserpool/rpc`, and which those of the released entry points.
import type { Draw } from '@rserpool/testkit';

export type RuleSet = 'released' | 'rpc';

/** The rules of all servers, or of all clients. In a mix, a server draws them anew at each restart. */
type Choice = RuleSet | 'mixed';

export interface RuleMix {
  readonly servers: Choice;
  readonly clients: Choice;
}

const onlyReleased: RuleMix = { servers: 'released', clients: 'released' };

/** Seven, so that each mix meets all that a world derives from its seed's remainders by 2, 3 and 5. */
const mixes: readonly RuleMix[] = [
  { servers: 'rpc', clients: 'mixed' },
  { servers: 'mixed', clients: 'mixed' },
  { servers: 'mixed', clients: 'mixed' },
  { servers: 'released', clients: 'rpc' },
  onlyReleased,
  onlyReleased,
  onlyReleased,
];

export function ruleMixOf(seed: number): RuleMix {
  return mixes[seed % mixes.length] ?? onlyReleased;
}

export function hasRpc({ servers, clients }: RuleMix): boolean {
  return servers !== 'released' || clients !== 'released';
}

export function drawRuleSet(draw: Draw, choice: Choice): RuleSet {
  return choice === 'mixed' ? draw.oneOf('released', 'rpc') : choice;
}
