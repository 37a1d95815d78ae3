import * as z from 'zod';
import { parsed, type Setting } from './settings/setting.ts';

/** Every command takes it, so that one variable or configuration entry serves a whole installation. */
export const compatibilitySetting = parsed(
  '<release>',
  '0.1 or 0.2 asks for the meanings of that release, where later ones differ (docs/upgrading.md)',
  (text) => {
    const release = text.trim();
    if (release === '0.1' || release === '0.2') return release;
    throw new Error(`expected 0.1, 0.2, or no value for today's meanings, got '${text}'`);
  },
);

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
