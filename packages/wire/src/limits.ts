/**
 * The limits of the codec. Two more follow from the format and need no number: parameters nest at most four deep, because
 * each decoder knows what may stand inside (a message, a Pool Element, a transport, an address), and what is decoded is
 * never larger than a constant times the bytes.
 */

/** Size of a message or parameter, whose length has 16 bits (RFC 5354 sections 3 and 4). Encoding a larger one throws. */
export const maxMessageBytes = 65_535;

/**
 * Addresses in an SCTP Transport parameter; a message with more gets lack of resources (cause 6). The RFC names no limit; RSPLIB keeps
 * 64.
 */
export const maxAddressesPerTransport = 64;

/** Elements in all messages of one answer with a whole pool. */
export const maxWholePoolElements = 1_024;

/** Unrecognized parameters of one message that are reported; more are skipped silently. */
export const maxReportedParameters = 16;

/** Size of the error causes about one message, so that the report fits into an ENRP_ERROR: 12 bytes of header, 4 of Operation Error. */
export const maxReportBytes = maxMessageBytes - 12 - 4 - 3;
