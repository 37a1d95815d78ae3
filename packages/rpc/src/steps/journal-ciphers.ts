import { createHmac } from 'node:crypto';
import type { JournalCipher, JournalCiphers } from '@rserpool/rpc-engine';
import { nodeCookieCrypto } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';

/** A segment is this byte, a nonce, the entries in AES-256-GCM, and a tag that also covers the tag of the segment before. */
const formatVersion = Uint8Array.of(1);
const nonceBytes = 12;
const tagBytes = 16;
const macBytes = 12;
const noBytes = new Uint8Array(0);

/** @param poolKeys the first one seals; throws if there is none that may be used */
export function journalCiphers(pool: string, poolKeys: () => readonly Uint8Array[]): JournalCiphers {
  const derive = (secret: Uint8Array | string, name = ''): Buffer =>
    createHmac('sha256', secret)
      .update(JSON.stringify(['journal', pool, name]))
      .digest();
  return {
    ofSecret: (secret) => cipherOf([derive(secret)]),
    macsOf: (text) => poolKeys().map((key) => derive(key, text).toString('base64', 0, macBytes)),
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
    seal(data, previous = noBytes) {
      const nonce = nodeCookieCrypto.randomBytes(nonceBytes);
      const sealed = nodeCookieCrypto.encryptAes256Gcm(
        keys[0] ?? noBytes,
        nonce,
        previous.subarray(-tagBytes),
        data,
      );
      return Buffer.concat([formatVersion, nonce, sealed]);
    },
    open(segment, previous = noBytes) {
      if (segment[0] !== formatVersion[0] || segment.length < 1 + nonceBytes + tagBytes) return undefined;
      const [nonce, sealed] = [segment.subarray(1, 1 + nonceBytes), segment.subarray(1 + nonceBytes)];
      let data;
      for (const key of keys)
        data ??= nodeCookieCrypto.decryptAes256Gcm(key, nonce, previous.subarray(-tagBytes), sealed);
      return data;
    },
  };
}
