// Defaults from the environment. The variables are those of the command: `--registrar` is RSERPOOL_REGISTRAR.
import { addressList, wrongArgument } from './check-options.ts';
import type { OrUndefined } from './check-options.ts';
import { networkChecks } from './client-options.ts';
import { parseLabels } from './labels.ts';
import type { NetworkOptions } from './network.ts';

type Options = OrUndefined<NetworkOptions>;
type Parse = (text: string, variable: string) => unknown;
/** For each option its variable without RSERPOOL_, and how to read it. */
type Variables = Readonly<Record<string, readonly [name: string, parse?: Parse]>>;

const flag: Parse = (text, variable) => {
  if (text !== 'true' && text !== 'false') throw wrongArgument(variable, 'true or false', text);
  return text === 'true';
};
const several = (text: string): string[] =>
  text.split(text.includes('://') ? /\s+/ : /[\s,]+/).filter(Boolean); // sctp://10.1.1.1,10.2.1.1 is one
const labels: Parse = (text, variable) => parseLabels(several(text), variable);

const tlsVariables: Variables = {
  certificate: ['TLS_CERTIFICATE'],
  key: ['TLS_KEY'],
  ca: ['TLS_CA'],
  clientCertificates: [
    'TLS_CLIENT_CERTIFICATES',
    (text, variable) => flag(text, variable) === true || undefined,
  ],
  serverName: ['TLS_SERVER_NAME'],
  pskFile: ['TLS_PSK_FILE'],
  pskIdentity: ['TLS_PSK_IDENTITY'],
};

const networkVariables: Variables = {
  access: ['ACCESS'],
  scope: ['SCOPE', networkChecks.scope],
  transport: ['TRANSPORT', networkChecks.transport],
  announce: ['ANNOUNCE', (text, variable) => (flag(text, variable) === true ? {} : undefined)],
};

const clientVariables: Variables = {
  registrars: ['REGISTRAR', (text, variable) => addressList(several(text), variable)],
};

export const elementVariables: Variables = { labels: ['LABEL', labels], allowDrain: ['ALLOW_DRAIN', flag] };

export const userVariables: Variables = {
  requireLabels: ['REQUIRE_LABEL', labels],
  preferLabels: ['PREFER_LABEL', labels],
};

/**
 * Adds what the environment says about options that are not given.
 * @throws RSerPoolError invalid-argument
 */
export function withEnvironment<Given extends Options>(options: Given, more: Variables = {}): Given {
  if (options.environment === false) return options;
  const hasTls = (options.credential ?? options.tlsFiles ?? options.tls) !== undefined;
  return {
    ...options,
    ...read({ ...networkVariables, ...more }, options),
    ...(!hasTls && tlsOfEnvironment()),
  };
}

/** The same for those that use registrars. */
export function withClientEnvironment<Given extends Options>(options: Given, more: Variables = {}): Given {
  return withEnvironment(options, { ...clientVariables, ...more });
}

function tlsOfEnvironment(): object {
  const tlsFiles = read(tlsVariables);
  const { tls, ...credential } = read({ tls: ['TLS', flag], credential: ['CREDENTIAL'] });
  const hasFiles = Object.keys(tlsFiles).length > 0 || (tls === true && !('credential' in credential));
  return hasFiles ? { ...credential, tlsFiles } : credential;
}

function read(variables: Variables, given: object = {}): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  for (const [option, [name, parse]] of Object.entries(variables)) {
    const text = process.env[`RSERPOOL_${name}`]?.trim() ?? '';
    if (text === '' || Reflect.get(given, option) !== undefined) continue;
    const value = parse === undefined ? text : parse(text, `RSERPOOL_${name}`);
    if (value !== undefined) values[option] = value;
  }
  return values;
}
