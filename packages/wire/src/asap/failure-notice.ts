import { ByteReader } from '../bytes/byte-reader.ts';
import { ByteWriter } from '../bytes/byte-writer.ts';
import type { ErrorCause } from '../parameters/operation-error.ts';
import { textBytes, textFieldBytes, textFromBytes } from '../text.ts';

/** Why a server has ended a session for good. */
export interface SessionFailure {
  /** The application's own code, for programs. */
  readonly code: string;
  /** For people. */
  readonly message: string;
}

const causeCode = 0x8056;
export const maxFailureCodeBytes = 100;
const maxFailureMessageBytes = 4_096;

/** A message that is too long is cut after its last whole character. */
export function causeOfFailure({ code, message }: SessionFailure): ErrorCause {
  const writer = new ByteWriter();
  for (const bytes of [textBytes(code), textFieldBytes(message, maxFailureMessageBytes)]) {
    writer.u32(bytes.length);
    writer.bytes(bytes);
    writer.zeros(-bytes.length & 3);
  }
  return { code: causeCode, data: writer.finish() };
}

/** @returns undefined for any other cause, and for a malformed notice */
export function failureOfCause(cause: ErrorCause): SessionFailure | undefined {
  if (cause.code !== causeCode) return undefined;
  const reader = new ByteReader(cause.data);
  const code = readText(reader, maxFailureCodeBytes);
  const message = readText(reader, maxFailureMessageBytes);
  return reader.short || code === undefined || message === undefined ? undefined : { code, message };
}

function readText(reader: ByteReader, maxBytes: number): string | undefined {
  const sizeBytes = reader.u32();
  if (sizeBytes > maxBytes) return undefined;
  const bytes = reader.bytes(sizeBytes);
  reader.bytes(-sizeBytes & 3);
  return textFromBytes(bytes);
}
