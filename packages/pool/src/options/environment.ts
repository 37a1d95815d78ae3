// Defaults from the environment. The variables are those of the command: `--registrar` is RSERPOOL_REGISTRAR.
import { addressList, wrongArgument } from './check-options.ts';
import type { OrUndefined } from './check-options.ts';
import { networkChecks } from './client-options.ts';
import { parseLabels } from './labels.ts';
import { warnAboutMisspeltVariables } from './misspelt-variables.ts';
import type { NetworkOptions } from '../network/network.ts';
import { readVariable, severalValues, variableName } from './variables.ts';

type Options = OrUndefined<NetworkOptions>;
type Parse = (text: string, variable: string) => unknown;
/** For each option its name on the command line, and how to read it. */
type Variables = Readonly<Record<string, readonly [name: string, parse?: Parse]>>;

const flag: Parse = (text, variable) => {
  if (text !== 'true' && text !== 'false') throw wrongArgument(variable, 'true or false', text);
  return text === 'true';
};
const labels: Parse = (text, variable) => parseLabels(severalValues(text), variable);

const tlsVariables: Variables = {
  certificate: ['tls-certificate'],
  key: ['tls-key'],
  ca: ['tls-ca'],
  clientCertificates: ['tls-client-certificates', flag],
  serverName: ['tls-server-name'],
  pskFile: ['tls-psk-file'],
  pskIdentity: ['tls-psk-identity'],
};

const credentialVariables: Variables = { tls: ['tls', flag], credential: ['credential'] };

const networkVariables: Variables = {
  access: ['access'],
  insecure: ['insecure', flag],
  scope: ['scope', networkChecks.scope],
  transport: ['transport', networkChecks.transport],
  lifelines: ['lifelines', flag],
  announce: ['announce', (text, variable) => (flag(text, variable) === true ? {} : undefined)],
};

const clientVariables: Variables = {
  registrars: ['registrar', (text, variable) => addressList(severalValues(text), variable)],
  nearestRegistrar: ['nearest-registrar', flag],
};

export const elementVariables: Variables = {
  labels: ['label', labels],
  allowDrain: ['allow-drain', flag],
  startDrained: ['start-drained', flag],
};

export const registrarVariables: Variables = { httpNames: ['http-name', severalValues] };

export const userVariables: Variables = {
  requireLabels: ['require-label', labels],
  preferLabels: ['prefer-label', labels],
};

/**
 * Adds what the environment says about options that are not given.
 * @throws RSerPoolError invalid-argument
 */
export function withEnvironment<Given extends Options>(options: Given, more: Variables = {}): Given {
  if (options.environment === false) return options;
  const hasTls = (options.credential ?? options.tlsFiles ?? options.tls) !== undefined;
  const variables = { ...networkVariables, ...more };
  const tlsNames = hasTls ? [] : unsetNames({ ...tlsVariables, ...credentialVariables });
  warnAboutMisspeltVariables([...unsetNames(variables, options), ...tlsNames]);
  return {
    ...options,
    ...read(variables, options),
    ...(!hasTls && tlsOfEnvironment()),
  };
}

/** The same for those that use registrars. */
export function withClientEnvironment<Given extends Options>(options: Given, more: Variables = {}): Given {
  return withEnvironment(options, { ...clientVariables, ...more });
}

/**
 * The port of a server whose options name no address. No command reads these variables, whereas RSERPOOL_LISTEN may be meant for a proxy.
 * @returns 0 for any port
 * @throws RSerPoolError invalid-argument
 */
export function fixedPort(name: 'listen-port' | 'asap-listen-port', { environment }: Options): number {
  if (environment !== false) warnAboutMisspeltVariables([name]);
  const text = (environment === false ? undefined : readVariable(name)?.trim()) ?? '0';
  if (!/^\d+$/.test(text) || Number(text) > 0xffff)
    throw wrongArgument(variableName(name), 'a port up to 65535', text);
  return Number(text);
}

function tlsOfEnvironment(): object {
  const tlsFiles = read(tlsVariables);
  const { tls, ...credential } = read(credentialVariables);
  // RSERPOOL_TLS_CLIENT_CERTIFICATES=false alone does not turn TLS on.
  const hasFiles =
    Object.values(tlsFiles).some((value) => value !== false) ||
    (tls === true && !('credential' in credential));
  return hasFiles ? { ...credential, tlsFiles } : credential;
}

/** The names of the variables whose option is not given. */
function unsetNames(variables: Variables, given: object = {}): string[] {
  return Object.entries(variables).flatMap(([option, [name]]) =>
    Reflect.get(given, option) === undefined ? name : [],
  );
}

function read(variables: Variables, given: object = {}): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  for (const [option, [name, parse]] of Object.entries(variables)) {
    const text = Reflect.get(given, option) === undefined ? readVariable(name)?.trim() : undefined;
    if (text === undefined) continue;
    const value = parse === undefined ? text : parse(text, variableName(name));
    if (value !== undefined) values[option] = value;
  }
  return values;
}
