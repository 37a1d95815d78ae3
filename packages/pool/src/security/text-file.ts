import { existsSync, readFileSync, statSync } from 'node:fs';
import { decodeText, splitLines, TextEncodingError } from '@rserpool/runtime/text';
import type { DecodeOptions } from '@rserpool/runtime/text';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { describeText, looksSecret } from '../options/describe-value.ts';

/** Reads the file that an option names. @throws RSerPoolError invalid-argument */
export type ReadFile = (option: string, path: string, decoding?: DecodeOptions) => string;

/** PEM allows any bytes outside its blocks (RFC 7468, section 2), and `openssl pkcs12` writes names there in Latin-1. */
export const pemDecoding: DecodeOptions = { allowInvalidBytes: true };

export function wrongFile(option: string, text: string, cause?: unknown): RSerPoolError {
  const reason = cause instanceof Error ? `: ${cause.message}` : '';
  return new RSerPoolError(ErrorCode.invalidArgument, `${option}: ${text}${reason}`, { cause });
}

/** The length of the shortest token that a gateway accepts. */
const minSecretLength = 16;

/** A pipe can be read only once, but each component of a process reads its options. */
const textsOfPipes = new Map<string, string>();

/** Reads a text file that an option names. All its line ends become LF. @internal */
export const readTextFile: ReadFile = (option, path, decoding) =>
  readFileAs(option, path, (bytes) => textOfFile(bytes, path, decoding));

/** Reads a file that an option names, with a decoder of the caller's. @throws RSerPoolError invalid-argument */
export function readFileAs(option: string, path: string, decode: (bytes: Uint8Array) => string): string {
  try {
    const text = textsOfPipes.get(path) ?? decode(readFileSync(path));
    if (!statSync(path).isFile()) textsOfPipes.set(path, text);
    return text;
  } catch (cause) {
    if (cause instanceof TextEncodingError) throw wrongFile(option, cause.message);
    if (looksLikePath(path)) throw wrongFile(option, `expected a readable file, got '${path}'`, cause);
    // The cause is dropped, because it quotes the path.
    const { code = 'unreadable' } = cause as NodeJS.ErrnoException;
    throw wrongFile(
      option,
      `expected a readable file, got a value that may be a secret (${code}). Pass a path, not the content`,
    );
  }
}

/** Users often pass a key or a token itself where the path of its file belongs. */
export function looksLikePath(text: string): boolean {
  const [firstSegment = ''] = /^\/?[^/\\]+/.exec(text) ?? [];
  if (existsSync(firstSegment)) return true;
  const hasFolderOrExtension = /[/\\]|\.[a-z]{1,5}$/.test(text);
  return (hasFolderOrExtension || text.length < minSecretLength) && !looksSecret(text);
}

/**
 * The text of a file, with LF at each line end. A secret of several lines is thus the same on every system.
 * @throws TextEncodingError
 */
export function textOfFile(bytes: Uint8Array, path: string, decoding?: DecodeOptions): string {
  return splitLines(decodeText(bytes, path, decoding)).join('\n');
}

/** Describes the format in `--help` and in error messages. @internal */
export const keyFileForm = 'each line is name:hex, # starts a comment';

/**
 * Reads a file of secret keys. Each line has a name, a colon, and the key in hexadecimal, which is the format of pre-shared keys in
 * GnuTLS. Error messages never contain a key.
 * @returns at least one key, by name, in the order of the file
 * @throws RSerPoolError invalid-argument
 * @internal
 */
export function readKeyFile(
  option: string,
  path: string,
  read = readTextFile,
): ReadonlyMap<string, Uint8Array> {
  const keys = new Map<string, Uint8Array>();
  for (const [index, line] of splitLines(read(option, path)).entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const [, written = '', hex = ''] = /^([^:]+):\s*((?:[\da-f]{2})+)\s*(?:#.*)?$/i.exec(line) ?? [];
    const name = written.trim();
    if (name === '') throw wrongFile(option, `${path} line ${index + 1}: expected name:hex, as in 1:00ff`);
    if (keys.has(name))
      throw wrongFile(
        option,
        `${path} line ${index + 1}: a second key named ${describeText(name)}; key names must be unique`,
      );
    keys.set(name, Buffer.from(hex, 'hex'));
  }
  if (keys.size === 0)
    throw wrongFile(option, `${path}: expected at least one key (${keyFileForm}), got none`);
  return keys;
}
