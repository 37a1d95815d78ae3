import { commandSessions, type CustomPolicy } from '@rserpool/gateway';
import type { Log } from '@rserpool/pool';
import { PolicyReporter } from '@rserpool/pool/internal';
import { wrongOption } from './option-file.ts';
import { policyModuleAt } from './policy-settings.ts';
import { writtenName } from './read-settings.ts';
import { inGroup, integer, positiveNumber, type SettingValues, text } from './setting.ts';

/** As in `rserpool serve` and in a replay. */
const defaultMaxSessions = 100;

/** The custom policy of `rserpool register`. The variables that it ignores belong to `serve`. */
export const customPolicySettings = inGroup('Custom policy', {
  policyModule: {
    ...text(
      '<file>',
      'JavaScript module with a custom policy, which the registrars have loaded; its report() runs at each --load-interval',
    ),
    ignoresEnvironment: true,
  },
  sessionsCommand: text(
    '<command>',
    "shell command that prints the server's number of sessions, for report(). If the command fails or takes 5s, that number is --max-sessions",
  ),
  maxSessions: {
    ...integer('<n>', `sessions at full load, for report(); not a limit (default: ${defaultMaxSessions})`, {
      min: 1,
    }),
    ignoresEnvironment: true,
  },
  capacity: {
    ...positiveNumber('<n>', "the server's speed in any unit, for report() (default: 1)"),
    ignoresEnvironment: true,
  },
});

type Values = SettingValues<typeof customPolicySettings> &
  Readonly<Record<'policy' | 'load' | 'loadCommand', unknown>>;

/** @throws CommandError usage for a wrong file, or an option that would have no effect */
export async function customPolicyOf(values: Values, log: Log): Promise<CustomPolicy | undefined> {
  const reject = (names: readonly (keyof Values)[], reason: string): void => {
    const name = names.find((each) => values[each] !== undefined);
    if (name !== undefined) throw wrongOption(`--${writtenName(name)}`, reason);
  };
  const { policyModule, sessionsCommand, maxSessions = defaultMaxSessions, capacity = 1 } = values;
  if (policyModule === undefined) {
    reject(['sessionsCommand', 'maxSessions', 'capacity'], 'needs --policy-module');
    return undefined;
  }
  reject(['policy'], 'cannot be combined with --policy-module');
  reject(['load', 'loadCommand'], 'a --policy-module gets sessions, not a load; use --sessions-command');
  return {
    reporter: new PolicyReporter(await policyModuleAt(policyModule), log),
    countSessions: sessionsCommand === undefined ? undefined : commandSessions(sessionsCommand),
    maxSessions,
    capacity,
  };
}
