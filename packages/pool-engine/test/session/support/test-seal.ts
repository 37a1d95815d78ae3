import { createCipheriv, createDecipheriv, createHash, createHmac, randomBytes } from 'node:crypto';
import type { CookieCrypto, SealedCookiesOptions } from '../../../src/session/cookies/sealed-cookies.ts';
import { SealedCookies } from '../../../src/session/cookies/sealed-cookies.ts';

/** The `rserpool` package has the real one, and tests it. */
const crypto: CookieCrypto = {
  randomBytes,
  hmacSha256: (key, data) => new Uint8Array(createHmac('sha256', key).update(data).digest()),
  equal: (left, right) => Buffer.compare(left, right) === 0,
  encryptAes256Gcm: (key, nonce, additionalData, plaintext) => {
    const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(additionalData);
    return Buffer.concat([cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
  },
  decryptAes256Gcm: (key, nonce, additionalData, box) => {
    const cipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: 16 }).setAAD(additionalData);
    try {
      cipher.setAuthTag(box.subarray(-16));
      return new Uint8Array(Buffer.concat([cipher.update(box.subarray(0, -16)), cipher.final()]));
    } catch {
      return undefined;
    }
  },
};

/** Sealed cookies with the key that belongs to a password. */
export function testSeal(password = 'secret', options: Partial<SealedCookiesOptions> = {}): SealedCookies {
  const key = new Uint8Array(createHash('sha256').update(password).digest());
  return new SealedCookies({
    crypto,
    keys: new Map([[1, key]]),
    sealingKeyId: 1,
    wallClockMs: () => 0,
    ...options,
  });
}
