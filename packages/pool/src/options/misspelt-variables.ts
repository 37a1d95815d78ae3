import { meantName } from '@rserpool/pool-engine';
import { warnOnce } from './warnings.ts';
import { variableName } from './variables.ts';

/** `rserpool run` sets this for its jobs, and a job can run the command again, which reads RSERPOOL_JOBS. */
const jobVariable = variableName('job');

/** Natural names that are more than a typo away from ours. */
const synonyms: ReadonlyMap<string, string> = new Map([
  ['REGISTRY', 'registrar'],
  ['REGISTER', 'registrar'],
  ['STATE_KEY', 'key'],
  ['TLS_CERT', 'tls-certificate'],
]);

/**
 * Returns a sentence for each variable that looks like a misspelling of one that this process would read, and that is not set.
 * @param wanted as on the command line: `tls-key`
 * @param known further names that are no mistake
 * @internal
 */
export function misspeltVariableTexts(wanted: readonly string[], known: readonly string[] = []): string[] {
  const correct = new Set([...wanted, ...known].map(variableName));
  return variablesOfProcess().flatMap((variable) => {
    if (correct.has(variable) || variable === jobVariable) return [];
    const meant = meantVariable(variable, wanted);
    if (meant === undefined || process.env[meant] !== undefined) return [];
    return `the environment variable ${variable} is ignored. Did you mean ${meant}?`;
  });
}

/** Emits each of {@link misspeltVariableTexts} as a warning of the process, once. @internal */
export function warnAboutMisspeltVariables(wanted: readonly string[], known: readonly string[] = []): void {
  for (const text of misspeltVariableTexts(wanted, known)) warnOnce(text);
}

/** The two parts are compared separately, since the long common prefix would make any two short names look alike. */
function meantVariable(variable: string, wanted: readonly string[]): string | undefined {
  const [, prefix = '', rest = ''] = /^(rser_pool|r[a-z]{6,8})_(\w+)$/i.exec(variable) ?? [];
  if (prefix === '' || meantName(prefix, ['rserpool']) === undefined) return undefined;
  const name = meantName(synonyms.get(rest) ?? rest, wanted);
  return name && variableName(name);
}

function variablesOfProcess(): readonly string[] {
  try {
    return Object.keys(process.env);
  } catch {
    return []; // Deno may allow only some variables
  }
}
