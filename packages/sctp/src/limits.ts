/*
 * Limits for what we read from a packet. Everything else is bounded by the length of its chunk, which has 16 bits.
 */

/** Gap Ack Blocks that are read of a SACK chunk; a packet of 1,500 bytes has room for 370. */
export const maxGapBlocks = 1_024;

/** Duplicate TSNs that are read of a SACK chunk. */
export const maxReportedDuplicates = 1_024;

/** Addresses that are read of an INIT or INIT ACK chunk; more are ignored. */
export const maxInitAddresses = 128;

/** Addresses on further networks that an INIT offers, and that are read of one. */
export const maxOfferedAddresses = 16;

/** Length of a Host Name Address: a DNS name and its null byte. A chunk with a longer one is malformed. */
export const maxHostNameBytes = 256;

/** Entries that are read of a Supported Address Types or Supported Extensions parameter. */
export const maxListedTypes = 64;

/** Entries of a Chunk List parameter (RFC 4895 section 3.2). A chunk with more is malformed. */
export const maxChunkListTypes = 256;

/** Entries of a Requested HMAC Algorithm parameter. A chunk with more is malformed. */
export const maxHmacAlgorithms = 64;

/** Unrecognized parameters of a chunk that are reported to its sender, and reports of a peer that are read; more are ignored. */
export const maxReportedParameters = 16;

/** Total size of these reported parameters, so that an INIT ACK chunk with them fits into a packet. */
export const maxReportedParameterBytes = 512;

/** Error causes that are read of an ABORT, ERROR or ASCONF-ACK chunk. */
export const maxErrorCauses = 32;

/** Parameters that are read of an ASCONF or ASCONF-ACK chunk. */
export const maxAsconfParameters = 64;
