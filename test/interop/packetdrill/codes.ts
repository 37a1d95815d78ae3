import type { Value } from './script.ts';

/** Numbers in a script stand for others on the wire: those that the stack has chosen. */
export interface Numbers {
  /** Added to the script's TSNs of the stack under test. */
  tsnOffset: number;
  scriptTag: number;
  liveTag: number;
  /** Of the last INIT ACK of the stack. */
  cookie: Uint8Array;
  /** Of its last HEARTBEAT. */
  heartbeatInfo: Uint8Array;
}

export const chunkTypes = {
  DATA: 0,
  INIT: 1,
  INIT_ACK: 2,
  SACK: 3,
  HEARTBEAT: 4,
  HEARTBEAT_ACK: 5,
  ABORT: 6,
  SHUTDOWN: 7,
  SHUTDOWN_ACK: 8,
  ERROR: 9,
  COOKIE_ECHO: 10,
  COOKIE_ACK: 11,
  ECNE: 12,
  CWR: 13,
  SHUTDOWN_COMPLETE: 14,
  AUTH: 15,
  I_DATA: 64,
  ASCONF_ACK: 128,
  RECONFIG: 130,
  PAD: 132,
  FORWARD_TSN: 192,
  ASCONF: 193,
  I_FORWARD_TSN: 194,
} as const;
export const parameterTypes = {
  HEARTBEAT_INFORMATION: 1,
  IPV4_ADDRESS: 5,
  IPV6_ADDRESS: 6,
  STATE_COOKIE: 7,
  UNRECOGNIZED_PARAMETER: 8,
  COOKIE_PRESERVATIVE: 9,
  HOSTNAME_ADDRESS: 11,
  SUPPORTED_ADDRESS_TYPES: 12,
  OUTGOING_SSN_RESET: 13,
  INCOMING_SSN_RESET: 14,
  SSN_TSN_RESET: 15,
  RECONFIG_RESPONSE: 16,
  ADD_OUTGOING_STREAMS: 17,
  ADD_INCOMING_STREAMS: 18,
  ECN_CAPABLE: 0x8000,
  SUPPORTED_EXTENSIONS: 0x8008,
  FORWARD_TSN_SUPPORTED: 0xc000,
  ADAPTATION_INDICATION: 0xc006,
} as const;
export const causeCodes = {
  INVALID_STREAM_IDENTIFIER: 1,
  MISSING_MANDATORY_PARAMETER: 2,
  STALE_COOKIE_ERROR: 3,
  OUT_OF_RESOURCE: 4,
  UNRESOLVABLE_ADDRESS: 5,
  UNRECOGNIZED_CHUNK_TYPE: 6,
  INVALID_MANDATORY_PARAMETER: 7,
  UNRECOGNIZED_PARAMETERS: 8,
  NO_USER_DATA: 9,
  COOKIE_RECEIVED_WHILE_SHUTDOWN: 10,
  RESTART_WITH_NEW_ADDRESSES: 11,
  USER_INITIATED_ABORT: 12,
  PROTOCOL_VIOLATION: 13,
} as const;
const flagBits: Record<string, number> = { E: 1, B: 2, U: 4, I: 8, T: 1 };
const addressTypes: Record<string, number> = { IPv4: 5, IPv6: 6, HOSTNAME: 11 };

export function numberOf(value: Value | undefined, fallback = 0): number {
  if (typeof value !== 'string' || value === '...') return fallback;
  if (/^\d/.test(value)) return Number(value);
  const named = (chunkTypes as Record<string, number>)[value] ?? addressTypes[value];
  return named ?? Array.from(value).reduce((bits, letter) => bits | (flagBits[letter] ?? 0), 0);
}
