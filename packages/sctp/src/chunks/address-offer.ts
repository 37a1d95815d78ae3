import { maxOfferedAddresses } from '../limits.ts';
import { chunkHeaderBytes } from '../packet/packet-layout.ts';
import type { PacketReader } from '../packet/packet-reader.ts';
import type { PacketWriter } from '../packet/packet-writer.ts';
import { addressParameter, readAddress } from '../parameters/addresses.ts';
import { ParameterReader } from '../parameters/parameter-reader.ts';
import { parametersLengthBytes, writeParameters } from '../parameters/parameter.ts';
import { expectAtLeast } from './malformed.ts';

/** A chunk type of our own (docs/reference/formats/sctp.md). It is sent only to a peer that lists it among its Supported Extensions. */
export const addressOfferType = 0xbe;

const answerFlag = 1;
const sequenceBytes = 4;

/** Names addresses of the sender on networks that the association does not use, or acknowledges such a chunk. */
export interface AddressOfferChunk {
  readonly isAnswer: boolean;
  /** Chosen by the sender of an offer, and repeated in the answer. */
  readonly sequence: number;
  /** None in an answer. */
  readonly addresses: readonly string[];
}

/** Throws MalformedChunk. Addresses beyond the limit are ignored. */
export function decodeAddressOffer(reader: PacketReader): AddressOfferChunk {
  expectAtLeast(reader, chunkHeaderBytes + sequenceBytes);
  const at = reader.start + chunkHeaderBytes;
  const parameters = new ParameterReader(reader, at + sequenceBytes);
  const addresses: string[] = [];
  while (addresses.length < maxOfferedAddresses && parameters.next()) addresses.push(readAddress(parameters));
  return { isAnswer: (reader.flags & answerFlag) !== 0, sequence: reader.view.getUint32(at), addresses };
}

export function addressOfferSizeBytes({ addresses }: AddressOfferChunk): number {
  return chunkHeaderBytes + sequenceBytes + parametersLengthBytes(addresses.map(addressParameter));
}

/** Throws RangeError where there is no room. */
export function writeAddressOffer(writer: PacketWriter, chunk: AddressOfferChunk): void {
  const flags = chunk.isAnswer ? answerFlag : 0;
  const at = writer.startChunk(addressOfferType, flags, addressOfferSizeBytes(chunk));
  writer.view.setUint32(at, chunk.sequence);
  writeParameters(writer, at + sequenceBytes, chunk.addresses.map(addressParameter));
}
