// A state in parts, on both sides of a session (docs/rserpool/states.md).
import { types } from 'node:util';
import { maxCookieBytes } from '@rserpool/pool-engine';
import type {
  Message,
  ReadableParts,
  SendCookieResult,
  SessionEngine,
  StateParts,
} from '@rserpool/pool-engine';
import { applicationMessage } from './application-message.ts';
import type { ApplicationMessage } from './application-message.ts';
import { encodeState, withText } from './state-text.ts';
import type { PartsWithText } from './state-text.ts';
import { wrongArgument } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/**
 * Works out the public part of a state from a message, such as the position in a stream. It is called when the message
 * arrives, which may be long before the application reads it, so a failover neither skips nor repeats one. Only messages
 * on stream 0 keep their order with cookies.
 * @param parts as they are before this message
 * @returns the new public part, or undefined to keep it
 */
export type DeriveState = (
  message: ApplicationMessage,
  parts: PartsWithText<ReadableParts>,
) => Uint8Array | string | undefined;

/** What a server saves: bytes, a string that is stored as UTF-8, or parts of either kind. An empty string is a state too. */
export type SavedState =
  Uint8Array | string | { readonly [Name in keyof StateParts]?: Uint8Array | string | undefined };

const partNames = ['private', 'immutable', 'public'];

/** Also those of another realm, as under Jest. */
export function isBytes(value: unknown): value is Uint8Array {
  return types.isUint8Array(value);
}

/** A misspelt part would be lost at the next failover. @throws RSerPoolError invalid-argument */
export function checkedState(given: SavedState): Uint8Array | StateParts {
  if (typeof given === 'string' || isBytes(given)) return checkedBytes(given, 'session state');
  const names = Object.keys(Object(given) as object);
  if (names.length === 0 || names.some((name) => !partNames.includes(name))) {
    const expected =
      'a string such as JSON.stringify(state), a Uint8Array, or the parts private, immutable and public';
    throw wrongArgument('session state', expected, given);
  }
  const { private: privatePart = '', immutable = '', public: publicPart = '' } = given;
  return {
    private: checkedBytes(privatePart, 'session state, private part'),
    immutable: checkedBytes(immutable, 'session state, immutable part'),
    public: checkedBytes(publicPart, 'session state, public part'),
  };
}

function checkedBytes(given: unknown, name: string): Uint8Array {
  if (isBytes(given)) return given;
  if (typeof given === 'string') return encodeState(given, name);
  throw wrongArgument(name, 'a string or Uint8Array', given);
}

/**
 * Calls `send`, which passes the state to an engine.
 * @throws RSerPoolError invalid-argument if the engine does not accept it
 */
export function sendState(
  state: Uint8Array | StateParts | undefined,
  send: () => SendCookieResult,
): 'sent' | 'ended' {
  const parts = state === undefined ? [] : listOfParts(state);
  const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
  let result;
  try {
    // A state that is far too large is neither copied nor sealed.
    result = sizeBytes > maxCookieBytes ? 'too-large' : send();
  } catch (thrown) {
    throw RSerPoolError.from(thrown);
  }
  if (result === 'too-large') throw stateTooLarge(sizeBytes);
  return result;
}

function listOfParts(state: Uint8Array | StateParts): Uint8Array[] {
  return isBytes(state) ? [state] : [state.private, state.immutable, state.public];
}

/** No other server would do better, so a session with commits ends if `serve` does not catch this. */
export class StateTooLargeError extends RSerPoolError {}

function stateTooLarge(sizeBytes: number): RSerPoolError {
  const text = `session state: expected what fits into a cookie of 64 KiB, got ${sizeBytes} bytes; the maximum is 65,464 bytes, less in parts, and 65,524 with cookies: 'plain'; store large data elsewhere, and keep only its id in the state`;
  return new StateTooLargeError(ErrorCode.invalidArgument, text);
}

/** The originals are views of the cookie, which an application that writes into them would spoil. */
export function copyOfParts(parts: ReadableParts | undefined): PartsWithText<ReadableParts> | undefined {
  return (
    parts && {
      immutable: withText(new Uint8Array(parts.immutable)),
      public: withText(new Uint8Array(parts.public)),
    }
  );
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
  try {
    const bytes = checkedBytes(derived, 'result of deriveState');
    return cookie.fillIn(bytes) ? undefined : stateTooLarge(bytes.length);
  } catch (thrown) {
    return RSerPoolError.from(thrown);
  }
}
