// A state in parts, on both sides of a session (docs/rpc/sessions.md).
import type { Message, ReadableParts, SessionEngine, StateParts } from '@rserpool/pool-engine';
import { applicationMessage } from './application-message.ts';
import type { ApplicationMessage } from './application-message.ts';
import { check, wrongArgument } from '../options/check-options.ts';
import type { OrUndefined } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/**
 * Works out the public part of a state from a message, such as the position in a stream. It is called when the message
 * arrives, which may be long before the application reads it, so a failover neither skips nor repeats one. Only messages
 * on stream 0 keep their order with cookies.
 * @param parts as they are before this message
 * @returns the new public part, or undefined to keep it
 */
export type DeriveState = (message: ApplicationMessage, parts: ReadableParts) => Uint8Array | undefined;

const partNames = ['private', 'immutable', 'public'];
/** No cookie holds this much. */
const tooLargeBytes = 65_536;
const noBytes = new Uint8Array(0);
const bytes = check('a Uint8Array', isBytes);

/** Also those of another realm, as under Jest. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && Reflect.get(value, Symbol.toStringTag) === 'Uint8Array';
}

/** A misspelt part would be lost at the next failover. @throws RSerPoolError invalid-argument */
export function checkedParts(given: OrUndefined<Partial<StateParts>>): StateParts {
  const entries = Object.entries(Object(given) as object);
  if (entries.length === 0 || entries.some(([name]) => !partNames.includes(name)))
    throw wrongArgument('session state', 'a Uint8Array, or the parts private, immutable and public', given);
  for (const [name, part] of entries) if (part !== undefined) bytes(part, `session state, ${name} part`);
  return {
    private: given.private ?? noBytes,
    immutable: given.immutable ?? noBytes,
    public: given.public ?? noBytes,
  };
}

/** Shortens a state that is far too large to one that is just too large, so that rejecting it does not copy and seal all of it. */
export function cappedState(state: Uint8Array): Uint8Array {
  return state.length > tooLargeBytes ? state.subarray(0, tooLargeBytes) : state;
}

export function cappedParts(parts: StateParts): StateParts {
  return {
    private: cappedState(parts.private),
    immutable: cappedState(parts.immutable),
    public: cappedState(parts.public),
  };
}

export function stateTooLarge(sizeBytes: number): RSerPoolError {
  const text = `session state: expected what fits into a cookie of 64 KiB, got ${sizeBytes} bytes; the maximum is 65,464 bytes, less in parts, and 65,524 with cookies: 'plain'; store large data elsewhere, and keep only its id in the state`;
  return new RSerPoolError(ErrorCode.invalidArgument, text);
}

/** The originals are views of the cookie, which an application that writes into them would spoil. */
export function copyOfParts(parts: ReadableParts | undefined): ReadableParts | undefined {
  return parts && { immutable: new Uint8Array(parts.immutable), public: new Uint8Array(parts.public) };
}

/** @returns why the cookie could not be brought up to date */
export function fillInDerived(
  cookie: SessionEngine['cookie'],
  derive: DeriveState,
  message: Message,
): RSerPoolError | undefined {
  const parts = copyOfParts(cookie.parts);
  if (parts === undefined) return undefined;
  let derived: unknown;
  try {
    derived = derive(applicationMessage(message), parts);
  } catch (cause) {
    return new RSerPoolError(ErrorCode.invalidArgument, `deriveState threw: ${String(cause)}`, { cause });
  }
  if (derived === undefined) return undefined;
  if (!isBytes(derived)) return wrongArgument('result of deriveState', 'a Uint8Array or undefined', derived);
  return cookie.fillIn(derived) ? undefined : stateTooLarge(derived.length);
}
