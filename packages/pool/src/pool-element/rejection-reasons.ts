// Explains the error causes with which a registrar rejects a server (RFC 5354 section 3.12).
import {
  addressesOf,
  defaultRegistrarLimits,
  denialIn,
  isLoopback,
  policyFailureIn,
  shareAddress,
  sharesIpVersion,
} from '@rserpool/pool-engine';
import type { PoolElementState } from '@rserpool/pool-engine';
import { CauseCode, causeName, decodeTransports, poolHandle, printable, textFromBytes } from '@rserpool/wire';
import type { ErrorCause, Transport } from '@rserpool/wire';
import { addressText } from '../network/address.ts';
import { useSctpStep } from '../network/unreached-advice.ts';
import { ErrorCode } from '../rserpool-error.ts';
import type { Obstacle } from '../waiting.ts';
import { denied } from '../waiting.ts';

interface Rejection {
  /** The cause-specific information, often the rejected parameter or the pool's own. */
  readonly data: Uint8Array;
  readonly state: PoolElementState;
  readonly pool: string;
}

type Explanation = string | ((rejection: Rejection) => string);

const seeLog = "see the registrar's log";
const notUnderstood = `the registrar does not understand the registration; check that it is an ASAP registrar, and ${seeLog}`;
const invalidValue = `the registrar does not accept a value of the registration; ${seeLog}`;
const identifierTaken =
  'another server of the pool has this elementId; choose a unique one, or omit the option for a random one';
const identifierInvalid =
  'the registrar does not accept this elementId; choose another one, or omit the option for a random one';
const useNetworkAddress = 'RSPLIB ignores loopback addresses, so name the registrar by a network address';

/** By the names of `CauseCode`, so that the compiler demands an explanation of each new cause. */
const explanations: Readonly<Record<keyof typeof CauseCode, Explanation>> = {
  unspecified: `the registrar gives no reason; ${seeLog}`,
  unrecognizedParameter: notUnderstood,
  unrecognizedMessage: notUnderstood,
  invalidValues: aboutValues,
  nonUniquePoolElementId: identifierTaken,
  inconsistentPolicy: 'the pool has another policy, and all servers of a pool must name the same policy',
  lackOfResources: aboutLimit,
  inconsistentTransportType: aboutTransport,
  inconsistentDataControl: aboutTransportUse,
  unknownPoolHandle: 'the registrar does not know this pool, and does not create it; check the name',
  securityRejection: `the registrar does not allow this server to join the pool; check its access rules, and ${seeLog}`,
  rsplibInvalidMessage: notUnderstood,
  rsplibInvalidValue: `${invalidValue}. ${useNetworkAddress}`,
  rsplibWrongProtocol: aboutTransport,
  rsplibUnsupportedPolicy: "the registrar does not support this server's policy; choose a standard one",
  rsplibInvalidId: identifierInvalid,
  rsplibOwnId: identifierInvalid,
  rsplibDuplicateId: identifierTaken,
  rsplibInvalidPolicy:
    "the registrar does not accept this server's policy or its values; choose a standard one",
  rsplibInvalidHandle: "the registrar does not accept the pool's name; RSPLIB takes 1 to 32 bytes",
  rsplibInvalidAddresses: `the registrar does not accept the server's addresses; check the options 'listen' and 'advertise', and ${seeLog}`,
  rsplibInvalidAsapTransport: `the registrar does not accept the endpoint at which it would call the server; ${seeLog}`,
  rsplibNoUsableAsapAddress: `the registrar cannot use the address from which the server connects; ${useNetworkAddress}`,
  rsplibNoUsableUserAddress: `the registrar takes only addresses from which the server connects to it, and the server listens at none of them; ${useNetworkAddress}, and check the options 'listen' and 'advertise'`,
};

/** Says why a registrar refuses a registration. */
export function refusal(causes: readonly ErrorCause[], state: PoolElementState, pool: string): Obstacle {
  const denial = denialIn(causes);
  if (denial !== undefined) return denied(denial);
  const texts = causes.map((cause) => policyFailureIn([cause]) ?? explain(cause, state, pool));
  return {
    code: ErrorCode.registrationRejected,
    event: 'the registrar refused',
    text: texts.join(', ') || `no cause given; ${seeLog}`,
  };
}

function explain({ code, data }: ErrorCause, state: PoolElementState, pool: string): string {
  const name = causeName(code);
  const byName: Readonly<Partial<Record<string, Explanation>>> = explanations;
  const explanation = byName[name];
  if (explanation === undefined) return `the reason is unknown to this version; ${seeLog} (cause ${name})`;
  return `${typeof explanation === 'string' ? explanation : explanation({ data, state, pool })} (${name})`;
}

/** Our registrars say which of their limits a registration exceeds, unless it is a limit on a rate. */
export function aboutLimit({ data }: Pick<Rejection, 'data'>): string {
  const text = data.length > 0 ? textFromBytes(data) : undefined;
  return text === undefined
    ? "the registrar is overloaded, or has reached one of its limits, such as 'registrationsPerSecond'"
    : `the registrar has reached one of its limits: ${printable(text.slice(0, 300))}`;
}

/** The data is the pool's transport, which RSPLIB omits. On the wire, TLS is TCP. */
function aboutTransport({ data, state: { userTransport } }: Rejection): string {
  const [ofPool] = decodeTransports(data);
  const problem =
    `the pool's servers use ${ofPool?.protocol ?? 'another transport'}, but this one uses ${userTransport.protocol}, ` +
    'and all servers of a pool must use the same transport';
  // No option turns a server with sessions into a plain service, or changes the protocol of a plain service.
  if (!hasSessions(userTransport) || (ofPool !== undefined && !hasSessions(ofPool)))
    return `${problem}; check the pool's name, and the protocol of each registered service`;
  const tls = [ofPool, userTransport].some((each) => each?.protocol === 'tcp') ? ' (TLS counts as tcp)' : '';
  const step =
    userTransport.protocol === 'tcp'
      ? `to join them, ${useSctpStep}`
      : "to join them, set RSERPOOL_TRANSPORT=tcp, or the option 'transport'";
  return `${problem}${tls}; ${step}, and give credentials to all servers or to none`;
}

function aboutTransportUse({ state: { userTransport } }: Rejection): string {
  const plain = "a plain service, as registered by 'rserpool register' or the option 'service'";
  const problem = hasSessions(userTransport)
    ? `this server has RSerPool sessions, but each server of the pool is ${plain}`
    : `the pool's servers have RSerPool sessions, but this one is ${plain}`;
  return `${problem}; a pool cannot have both kinds, so choose another pool name`;
}

/** Whether the transport carries ASAP's control channel beside the data (RFC 5354 section 3.4). */
function hasSessions(transport: Transport): boolean {
  return 'use' in transport && transport.use === 'data-control';
}

/** The data is the rejected parameter. Our registrars omit it if that is the pool's name. */
function aboutValues({ data, state, pool }: Rejection): string {
  if (data.length === 0) return aboutName(pool);
  const [rejected, source] = decodeTransports(data);
  if (rejected === undefined) return aboutPolicy(state) ?? invalidValue;
  const tooMany = source === undefined ? aboutAddressCount(rejected, state) : undefined;
  return tooMany ?? aboutAddresses(state, source) ?? invalidValue;
}

function aboutName(pool: string): string {
  const { maxPoolHandleBytes } = defaultRegistrarLimits;
  const { length } = poolHandle(pool);
  return length > maxPoolHandleBytes
    ? `the pool's name has ${length} bytes, and a registrar takes ${maxPoolHandleBytes} by default; shorten the name, or raise the limit maxPoolHandleBytes`
    : `the registrar does not accept a value, probably the pool's name of ${length} bytes; check its limit maxPoolHandleBytes, and ${seeLog}`;
}

function aboutPolicy({ policy }: PoolElementState): string | undefined {
  if (policy.name !== 'other') return undefined;
  return (
    `the registrar lacks the custom policy 0x${policy.type.toString(16)}, or its copy does not accept this server's report; ` +
    "give every registrar the same file and parameters, with --policy-module or the option 'policies'"
  );
}

/** @returns undefined if the addresses themselves are the likelier reason, because the registrar has seen none of them */
function aboutAddressCount(rejected: Transport, { homeReachedFrom }: PoolElementState): string | undefined {
  const { maxAddressesPerElement } = defaultRegistrarLimits;
  const addresses = addressesOf(rejected);
  const includesSource = shareAddress(addresses, homeReachedFrom?.addresses ?? []);
  const mayBeTooMany = addresses.length > (includesSource ? 1 : maxAddressesPerElement);
  if (!mayBeTooMany) return undefined;
  return (
    `the server has ${addresses.length} addresses, and a registrar takes ${maxAddressesPerElement} by default; ` +
    "name fewer in the options 'listen' and 'advertise', or raise the limit maxAddressesPerElement"
  );
}

/**
 * A registrar accepts only addresses that the element's own association uses (RFC 5352 section 2.2.1).
 * @param source the transport that the registrar saw; other implementations do not report it
 */
function aboutAddresses(
  { home, homeReachedFrom, userTransport }: PoolElementState,
  source: Transport | undefined,
): string | undefined {
  if (home === undefined || homeReachedFrom === undefined) return undefined;
  const registered = addressesOf(userTransport);
  const own = homeReachedFrom.addresses;
  const seen = source === undefined ? own : addressesOf(source);
  const isTranslated = !shareAddress(seen, own) || shareAddress(own, registered);
  const from = isTranslated && source === undefined ? 'another address' : seen.join(', ');
  const remedy = !hasSessions(userTransport)
    ? `name one of these in the option 'service', or no host`
    : !isTranslated
      ? listenRemedy(userTransport, own)
      : source !== undefined && seen.every(isLoopback)
        ? 'let the connection bypass the proxy or sidecar'
        : `if addresses are translated between the two, set 'advertise.users' to where clients reach this server`;
  // A server that merely listens at the wrong address should not be told to weaken the registrar.
  const otherwise =
    hasSessions(userTransport) && !isTranslated
      ? ''
      : ", or let the registrar take other addresses: the role 'advertise' in its access file, or --no-check-addresses";
  return (
    `the server wants clients to connect to ${registered.join(', ')}, but reaches the registrar at ` +
    `${addressText(home)} from ${from}, and a registrar takes only addresses that it sees; ${remedy}${otherwise}`
  );
}

/** What to do about a server that does not listen at the addresses from which it reaches its registrar. */
function listenRemedy(userTransport: Transport, own: readonly string[]): string {
  const [everywhere, used, other] =
    own[0]?.includes(':') === true ? ['[::]', 'IPv6', 'IPv4'] : ['0.0.0.0', 'IPv4', 'IPv6'];
  return sharesIpVersion(userTransport, own)
    ? `leave out the option 'listen', or set it to '${everywhere}:0'`
    : `the server has an ${other} address, but the registrar answered only over ${used}: make the registrar reachable over ${other}, or set the option 'listen' to '${everywhere}:0'`;
}
