import { createCipheriv, createDecipheriv, createHmac, randomFillSync, timingSafeEqual } from 'node:crypto';
import type { CookieCrypto } from '@rserpool/pool-engine';

const tagBytes = 16;
/** A call to OpenSSL takes longer than its random bytes. */
let drawn = new Uint8Array(4_096);
let used = drawn.length;

/** Signs and encrypts state cookies with `node:crypto`. @internal */
export const nodeCookieCrypto: CookieCrypto = {
  randomBytes: (lengthBytes) => {
    if (lengthBytes > drawn.length) return randomFillSync(new Uint8Array(lengthBytes));
    if (used + lengthBytes > drawn.length) {
      drawn = randomFillSync(new Uint8Array(drawn.length));
      used = 0;
    }
    used += lengthBytes;
    return drawn.subarray(used - lengthBytes, used);
  },

  hmacSha256: (key, data) => plain(createHmac('sha256', key).update(data).digest()),

  equal: (left, right) => left.length === right.length && timingSafeEqual(left, right),

  encryptAes256Gcm: (key, nonce, additionalData, plaintext) => {
    const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: tagBytes });
    cipher.setAAD(additionalData);
    return plain(Buffer.concat([cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]));
  },

  decryptAes256Gcm: (key, nonce, additionalData, ciphertextAndTag) => {
    const tagStart = ciphertextAndTag.length - tagBytes;
    if (tagStart < 0) return undefined;
    const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: tagBytes });
    decipher.setAAD(additionalData);
    decipher.setAuthTag(ciphertextAndTag.subarray(tagStart));
    const plaintext = decipher.update(ciphertextAndTag.subarray(0, tagStart));
    try {
      decipher.final(); // only checks the tag: GCM holds no bytes back
      return plain(plaintext);
    } catch {
      return undefined; // the tag is wrong; OpenSSL reports it by throwing
    }
  },
};

/** Engines expect a plain Uint8Array: `slice` of a Buffer does not copy. */
function plain(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}
