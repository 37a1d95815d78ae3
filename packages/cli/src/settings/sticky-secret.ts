import { readFileAs, textOfFile } from '@rserpool/pool/internal';
import { TextEncodingError } from '@rserpool/runtime/text';
import { readOptionFile, wrongOption } from './option-file.ts';

const option = '--sticky-key-file';

/**
 * Reads the secret of `--sticky insert` from a file of text or raw bytes. Cookies are derived from it, so a file's secret must never change.
 * @throws CommandError usage
 */
export function readStickySecret(path: string): string {
  const read = (): string => readFileAs(option, path, (bytes) => secretOf(bytes, path));
  const secret = readOptionFile(option, path, read).trim();
  if (secret.length < 16) throw wrongOption(option, 'expected at least 16 characters');
  return secret;
}

function secretOf(bytes: Uint8Array, path: string): string {
  try {
    return textOfFile(bytes, path);
  } catch (error) {
    if (!(error instanceof TextEncodingError)) throw error;
    return new TextDecoder(encodingOfRawKey(bytes)).decode(bytes).replaceAll(/\r\n?/g, '\n');
  }
}

/** Stored cookies depend on this rule: releases up to 0.8.0 chose the encoding of a key by its first two bytes. */
function encodingOfRawKey([first, second]: Uint8Array): string {
  if (first === 0xff || (first !== 0 && second === 0)) return 'utf-16le';
  return first === 0xfe || first === 0 ? 'utf-16be' : 'utf-8';
}
