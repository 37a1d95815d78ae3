import { type RuleTable, type SwitchOptions, rulesOf } from '@rserpool/pool/internal';
import type { ElementDescription } from '@rserpool/wire';
import * as z from 'zod';
import { parsed, type Setting } from './settings/setting.ts';

/** Every command takes it, so that one variable or configuration entry serves a whole installation. */
export const compatibilitySetting = parsed(
  '<release>',
  '0.1 or 0.2 asks for the meanings of that release, where later ones differ (docs/reference/older-releases.md)',
  (text) => {
    const release = text.trim();
    if (release === '0.1' || release === '0.2') return release;
    throw new Error(`expected 0.1, 0.2, or no value for today's meanings, got '${text}'`);
  },
);

/** What commands do where releases differ. */
interface CommandRules {
  /** A client with `--deadline` waits for an unknown pool. */
  readonly deadlineWaitsForPool: boolean;
  /** Whether `drain` and the tables of `dump` know of a server. */
  readonly isListed: (server: { readonly description?: ElementDescription }) => boolean;
}

const defaults: CommandRules = { deadlineWaitsForPool: true, isListed: () => true };

const table: RuleTable<CommandRules> = {
  '0.1': { ...defaults, deadlineWaitsForPool: false },
  '0.2': {
    ...defaults,
    isListed: ({ description }) => description?.unfit !== 'sick' && description?.unfit !== 'leaving',
  },
  '0.3': defaults,
};

export function commandRulesOf(values: SwitchOptions): CommandRules {
  return rulesOf(table, values);
}

/** A setting of an earlier release. Command line, environment and configuration file may still have it. */
function retired(option: string, reason: string): Setting<undefined> {
  return {
    argument: '<ignored>',
    description: `has no effect: ${reason}`,
    group: 'Deprecated',
    schema: z.unknown().transform(() => {
      process.emitWarning(`rserpool: ${option} has no effect: ${reason}`, 'DeprecationWarning');
      return undefined;
    }),
    fromText: (texts) => texts,
    initial: undefined,
  };
}

export const retiredRegistrarSettings = {
  maxBadReports: retired('--max-bad-reports', 'a server is removed when it does not answer'),
};

export const retiredDecodeSettings = {
  profile: retired('--profile', 'messages of both formats are recognised'),
};
