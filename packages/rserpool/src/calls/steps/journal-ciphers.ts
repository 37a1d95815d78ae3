import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import type { JournalCipher, JournalCiphers } from '@rserpool/core';
import { messageOf } from '../call-error.ts';

/** A segment is this byte, a nonce, the entries in AES-256-GCM, and a tag that also covers the tag of the segment before. */
const formatVersion = 1;
const nonceBytes = 12;
const tagBytes = 16;

/** @param poolKeys the first one seals; throws if there is none that may be used */
export function journalCiphers(pool: string, poolKeys: () => readonly Uint8Array[]): JournalCiphers {
  const derive = (secret: Uint8Array | string, name = ''): Buffer =>
    createHmac('sha256', secret)
      .update(JSON.stringify(['journal', pool, name]))
      .digest();
  return {
    ofSecret: (secret) => cipherOf([derive(secret)]),
    ofCall(name) {
      try {
        return cipherOf(poolKeys().map((key) => derive(key, name)));
      } catch (thrown) {
        return messageOf(thrown);
      }
    },
  };
}

function cipherOf(keys: readonly Buffer[]): JournalCipher {
  return {
    seal(data, previous) {
      const nonce = randomBytes(nonceBytes);
      const cipher = createCipheriv('aes-256-gcm', keys[0] ?? '', nonce);
      if (previous !== undefined) cipher.setAAD(previous.subarray(-tagBytes));
      return Buffer.concat([
        Buffer.of(formatVersion),
        nonce,
        cipher.update(data),
        cipher.final(),
        cipher.getAuthTag(),
      ]);
    },
    open(segment, previous) {
      if (segment[0] !== formatVersion || segment.length < 1 + nonceBytes + tagBytes) return undefined;
      for (const key of keys) {
        const decipher = createDecipheriv('aes-256-gcm', key, segment.subarray(1, 1 + nonceBytes));
        decipher.setAuthTag(segment.subarray(-tagBytes));
        if (previous !== undefined) decipher.setAAD(previous.subarray(-tagBytes));
        try {
          return Buffer.concat([
            decipher.update(segment.subarray(1 + nonceBytes, -tagBytes)),
            decipher.final(),
          ]);
        } catch {
          // The next key may fit.
        }
      }
      return undefined;
    },
  };
}
