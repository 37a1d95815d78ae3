import * as z from 'zod';
import type { Setting } from './settings/setting.ts';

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
