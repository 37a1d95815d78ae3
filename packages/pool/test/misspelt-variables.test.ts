import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { warned } from '../src/options/warnings.ts';
import {
  elementVariables,
  registrarVariables,
  userVariables,
  withClientEnvironment,
} from '../src/options/environment.ts';
import { variableName } from '../src/options/variables.ts';

beforeEach(() => void vi.spyOn(process, 'emitWarning').mockReturnValue());
afterEach(() => void vi.unstubAllEnvs().restoreAllMocks());

function warningsWith(variables: Record<string, string>, options: object = {}): string[] {
  warned.clear();
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  withClientEnvironment(options, { ...elementVariables, ...userVariables, ...registrarVariables });
  return [...warned];
}

test.each([
  ['RSERPOOL_REGISTRARS', 'RSERPOOL_REGISTRAR'],
  ['RSERPOOL_CREDENTIALS', 'RSERPOOL_CREDENTIAL'],
  ['RSERPOOL_REQUIRE_LABELS', 'RSERPOOL_REQUIRE_LABEL'],
  ['RSERPOOL_TRANPSORT', 'RSERPOOL_TRANSPORT'],
  ['RSERPOOL_TLSKEY', 'RSERPOOL_TLS_KEY'],
  ['RSERPOOL_TLS_CERT', 'RSERPOOL_TLS_CERTIFICATE'],
  ['RSERPOOL_REGISTRY', 'RSERPOOL_REGISTRAR'],
  ['RSEPOOL_SCOPE', 'RSERPOOL_SCOPE'],
  ['RSER_POOL_SCOPE', 'RSERPOOL_SCOPE'],
])('%s gets a warning that names %s, and not the value', (typed, meant) => {
  vi.stubEnv(meant, undefined); // the mode `tcp` sets one
  expect(warningsWith({ [typed]: 'secret' })).toEqual([
    `the environment variable ${typed} is ignored. Did you mean ${meant}?`,
  ]);
});

test('there is no warning if the setting has a value, or the environment is not read', () => {
  const variables = { RSERPOOL_REGISTRARS: '127.0.0.1' };
  expect(warningsWith(variables, { registrars: ['127.0.0.1'] })).toEqual([]);
  expect(warningsWith(variables, { environment: false })).toEqual([]);
  expect(warningsWith({ ...variables, RSERPOOL_REGISTRAR: '127.0.0.1' })).toEqual([]);
});

test('the variables of the commands and of Kubernetes are no misspellings', () => {
  const page = readFileSync(new URL('../../../docs/reference/commands.md', import.meta.url), 'utf8');
  const names = new Set(page.match(/(?<=^ {2}(?:-\w, )?--)[\w-]+/gm));
  names.delete('no-tls-client-certificates'); // a negation, whose variable is that of its switch
  expect(names.size).toBeGreaterThan(100);
  for (const name of [...names, 'key', 'port', 'service-host', 'registrar-port']) {
    try {
      warningsWith({ [variableName(name)]: 'true' });
    } catch (error) {
      expect(error).toMatchObject({ code: 'invalid-argument' }); // the library reads it, and wants another value
    }
    expect([...warned], name).toEqual([]);
    vi.unstubAllEnvs();
  }
});
