// Tells the user about environment variables that do not have the effect that they seem to have.
import { misspeltVariableTexts, warnAboutMisspeltVariables } from '@rserpool/pool/internal';
import type { Command } from 'commander';
import { type GivenSettings, writtenName } from '../settings/read-settings.ts';
import type { SettingTable } from '../settings/setting.ts';

/**
 * Commands often share one environment, so the variable of another command is no mistake. The other commands are loaded only if a
 * variable looks like a misspelling of one of this command's.
 */
export async function checkVariableNames(
  table: SettingTable,
  given: GivenSettings,
  loadWholeProgram: () => Promise<Command>,
): Promise<void> {
  const unset = Object.entries(table)
    .filter(
      ([name, { ignoresEnvironment }]) => ignoresEnvironment !== true && given.options[name] === undefined,
    )
    .map(([name]) => writtenName(name));
  const wanted = [...unset, 'config'];
  if (misspeltVariableTexts(wanted, Object.keys(table).map(writtenName)).length === 0) return;
  warnAboutMisspeltVariables(wanted, optionNamesBelow(await loadWholeProgram()));
}

/** The negation of a switch has no variable of its own. */
function optionNamesBelow({ options, commands }: Command): string[] {
  return [
    ...options.filter(({ negate }) => !negate).map((option) => option.name()),
    ...commands.flatMap(optionNamesBelow),
  ];
}
