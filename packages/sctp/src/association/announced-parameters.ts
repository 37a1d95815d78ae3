import type { SctpExtension } from './extension.ts';
import type { ErrorCause } from '../causes/error-cause.ts';
import { ChunkType } from '../chunks/chunk-type.ts';
import type { InitParameters } from '../chunks/init.ts';
import { ParameterType } from '../parameters/parameter-type.ts';
import { encodeParameters, encodeUint32 } from '../parameters/parameter.ts';
import type { Parameter } from '../parameters/parameter.ts';
import type { PacketLink } from '../port/packet-link.ts';
import type { SctpHost } from '../port/sctp-host.ts';

const ipv4ParameterType = 5;
const ipv6ParameterType = 6;

/** The extension parameters of our INIT or INIT ACK, computed once per handshake. */
export function extensionParameters(
  extensions: readonly SctpExtension[],
  host: SctpHost,
  { readsBatches = false }: PacketLink,
): Partial<InitParameters> {
  const parameters = { takesBatchedSacks: readsBatches };
  if (extensions.length === 0) return parameters;
  const supportedExtensions = extensions.flatMap(({ chunkTypes }) => chunkTypes);
  for (const extension of extensions) Object.assign(parameters, extension.initParameters(host));
  return supportedExtensions.length > 0 ? Object.assign(parameters, { supportedExtensions }) : parameters;
}

/**
 * The address parameters of our INIT or INIT ACK (RFC 9260 section 5.1.2). A single address is left out, because the peer sees it as
 * the source of the packet, and naming it would break network address translation.
 * @param others its other parameters
 */
export function announcedParameters(
  localAddresses: readonly string[],
  others: Partial<InitParameters>,
  offeredAddresses: readonly string[],
): InitParameters {
  const types: number[] = [];
  if (localAddresses.some((address) => !address.includes(':'))) types.push(ipv4ParameterType);
  if (localAddresses.some((address) => address.includes(':'))) types.push(ipv6ParameterType);
  const addresses = localAddresses.length > 1 ? localAddresses : [];
  // A spread with further properties would take ten times as long.
  return Object.assign({}, others, { addresses, supportedAddressTypes: types, offeredAddresses });
}

/** The chunk types beyond RFC 9260 that a peer supports. FORWARD TSN has its own parameter, which is older than the list; SACK stands for batched ones. */
export function supportedChunkTypes(parameters: InitParameters): readonly number[] {
  const { supportedExtensions = [], forwardTsnSupported = false } = parameters;
  const types = supportedExtensions.filter((type) => type !== ChunkType.sack);
  if (forwardTsnSupported) types.push(ChunkType.forwardTsn);
  if (parameters.takesBatchedSacks === true) types.push(ChunkType.sack);
  return types;
}

/**
 * Parameters of a peer that are to be reported to it (RFC 9260 section 3.2.1): those of unknown type, and those of extensions that we do not have
 * (RFC 3758 section 3.3.2).
 */
export function unrecognizedBy(
  extensions: readonly SctpExtension[],
  { unrecognized = [], forwardTsnSupported = false, adaptationIndication }: InitParameters,
): readonly Uint8Array[] {
  const isForeign = (chunkType: number): boolean =>
    !extensions.some(({ chunkTypes }) => chunkTypes.includes(chunkType));
  const foreign: Parameter[] = [];
  if (forwardTsnSupported && isForeign(ChunkType.forwardTsn))
    foreign.push({ type: ParameterType.forwardTsnSupported, value: new Uint8Array(0) });
  if (adaptationIndication !== undefined && isForeign(ChunkType.asconf))
    foreign.push({ type: ParameterType.adaptationIndication, value: encodeUint32(adaptationIndication) });
  return [...unrecognized, ...foreign.map((parameter) => encodeParameters([parameter]))];
}

/** Why we refuse an association with this peer, judging by its extensions. */
export function refusalOf(
  extensions: readonly SctpExtension[],
  peer: InitParameters,
): readonly ErrorCause[] | undefined {
  for (const extension of extensions) {
    const causes = extension.refuses?.(peer);
    if (causes !== undefined) return causes;
  }
  return undefined;
}

/** What each extension has to remember from the handshake. */
export function rememberedBy(
  extensions: readonly SctpExtension[],
  own: InitParameters,
  peer: InitParameters,
): Uint8Array[] {
  return extensions.map((extension) => extension.remember?.(own, peer) ?? new Uint8Array(0));
}
