import type { CookieKeys } from '@rserpool/pool';
import { describeText } from '@rserpool/pool/internal';
import { readKeyFile, wrongOption } from './option-file.ts';
import { duration, inGroup, integer, type SettingValues, text } from './setting.ts';

/** How an element protects the state cookies that it stores at its users (RFC 5352 section 3.8). */
export const cookieSettings = inGroup('State cookies', {
  cookieKeys: text(
    '<file>',
    'encrypt state cookies with these keys (default: the state key of --credential, or else plain cookies as in RSPLIB). All servers of a pool need the same file: ' +
      'each line is name:hex, with a name from 0 to 255 and at least 32 bytes',
  ),
  cookieSealingKey: integer(
    '<name>',
    'key that encrypts new cookies (default: the first); all keys are accepted',
    {
      min: 0,
      max: 255,
    },
  ),
  cookieMaxAge: duration('<seconds>', 'refuse older cookies', { minMs: 0, defaultText: 'accept any age' }),
});

/**
 * Converts {@link cookieSettings} to options of the library; undefined without a key file.
 * @throws CommandError usage
 */
export function cookieOptions(values: SettingValues<typeof cookieSettings>): CookieKeys | undefined {
  const { cookieKeys, cookieSealingKey, cookieMaxAge } = values;
  if (cookieKeys === undefined) {
    if (cookieSealingKey !== undefined || cookieMaxAge !== undefined)
      throw wrongOption('--cookie-keys', 'expected a key file, because another --cookie-* option is set');
    return undefined;
  }
  const keys = new Map<number, Uint8Array>();
  for (const [name, key] of readKeyFile('--cookie-keys', cookieKeys)) {
    if (!/^(0|[1-9]\d{0,2})$/.test(name) || Number(name) > 255)
      throw wrongOption(
        '--cookie-keys',
        `${cookieKeys}: expected keys named 0 to 255, got ${describeText(name)}`,
      );
    if (key.length < 32)
      throw wrongOption(
        '--cookie-keys',
        `${cookieKeys}: key ${name} must have at least 32 bytes, got ${key.length}`,
      );
    keys.set(Number(name), key);
  }
  const sealingKeyId = cookieSealingKey ?? [...keys.keys()][0] ?? 0;
  if (!keys.has(sealingKeyId))
    throw wrongOption(
      '--cookie-sealing-key',
      `expected one of ${[...keys.keys()].join(', ')} (${cookieKeys}), got ${sealingKeyId}`,
    );
  return {
    keys,
    sealingKeyId,
    ...(cookieMaxAge === undefined ? {} : { maxAgeMs: cookieMaxAge }),
  };
}
