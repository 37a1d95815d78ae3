import { loadPolicyModule } from '@rserpool/services/calcapp';
import type { PolicyModule } from '@rserpool/services/calcapp';
import { wrongOption } from './option-file.ts';

/** Loads the file of `--policy-module`. @throws CommandError usage */
export async function policyModuleAt(path: string): Promise<PolicyModule> {
  try {
    return await loadPolicyModule(path);
  } catch (error) {
    throw wrongOption('--policy-module', error instanceof Error ? error.message : String(error));
  }
}

/** The custom policy of `rserpool serve`, if it has one. @throws CommandError usage */
export async function servedPolicyModule(
  service: string,
  { policy, policyModule }: { readonly policy: unknown; readonly policyModule: string | undefined },
): Promise<PolicyModule | undefined> {
  if (policyModule === undefined) return undefined;
  if (policy !== undefined) throw wrongOption('--policy-module', 'expected either this or --policy');
  if (service === 'scripting') throw wrongOption('--policy-module', 'scripting takes only built-in policies');
  return policyModuleAt(policyModule);
}
