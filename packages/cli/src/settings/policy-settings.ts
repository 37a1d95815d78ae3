import { PolicyRegistry, policyDefinitions } from '@rserpool/pool-engine';
import type { Log, PolicyModule } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { loadPolicyModule } from '@rserpool/services/calcapp';
import { checkOption, wrongOption } from './option-file.ts';
import { type SettingValues, texts } from './setting.ts';

/** For commands that select servers. RSERPOOL_POLICY_MODULE belongs to `registrar` and `serve`. */
export const clientPolicySettings = {
  policyModule: {
    ...texts(
      '<file>',
      'JavaScript module with the custom policy of a pool, as the registrars have loaded it',
    ),
    ignoresEnvironment: true,
  },
};

/** Loads the file of `--policy-module`. @throws CommandError usage */
export async function policyModuleAt(path: string): Promise<PolicyModule> {
  try {
    return await loadPolicyModule(path);
  } catch (error) {
    throw wrongOption('--policy-module', messageOf(error));
  }
}

/** Loads the files of a repeatable `--policy-module`. @throws CommandError usage, also if two policies have one name or type */
export async function loadPolicies({
  policyModule,
}: SettingValues<typeof clientPolicySettings>): Promise<PolicyModule[]> {
  const policies = await Promise.all(policyModule.map(policyModuleAt));
  checkOption('--policy-module', () => new PolicyRegistry([...policyDefinitions, ...policies]));
  return policies;
}

interface ServedPolicyValues {
  readonly policy: unknown;
  readonly policyModule: string | undefined;
  readonly capacity: number | undefined;
}

/** The custom policy of `rserpool serve`, if it has one. @throws CommandError usage */
export async function servedPolicyModule(
  service: string,
  { policy, policyModule, capacity }: ServedPolicyValues,
  log: Log,
): Promise<PolicyModule | undefined> {
  if (policyModule === undefined) return undefined;
  if (policy !== undefined) throw wrongOption('--policy-module', 'expected either this or --policy');
  if (service === 'scripting') throw wrongOption('--policy-module', 'scripting takes only built-in policies');
  if (capacity !== undefined && service !== 'calcapp')
    log('warn', '--capacity is ignored', {
      text: `only calcapp has one; ${service} reports a capacity of 1`,
    });
  return policyModuleAt(policyModule);
}
