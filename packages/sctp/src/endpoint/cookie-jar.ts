import { Alarm } from '../association/alarm.ts';
import { equalBytes } from '../port/sctp-host.ts';
import { randomWords } from '../port/sctp-host.ts';
import type { SctpHost } from '../port/sctp-host.ts';
import { decodeStateCookie, encodeStateCookie } from '../association/state-cookie.ts';
import type { StateCookie } from '../association/state-cookie.ts';

/** 256 bits. */
const keyWords = 8;

/** Signs and verifies state cookies (RFC 9260 section 5.1.3). Its key changes, and the previous one stays valid for as long again. */
export class CookieJar {
  readonly #host: SctpHost;
  readonly #keyLifeMs: number;
  #key: Uint8Array;
  #previousKey: Uint8Array;
  /** Known with the first cookie. The endpoint of a client never sees one. */
  #signatureBytes: number | undefined;
  readonly #rotation: Alarm;

  /** @param keyLifeMs at least the life of a cookie */
  constructor(host: SctpHost, keyLifeMs: number) {
    this.#host = host;
    this.#keyLifeMs = keyLifeMs;
    this.#key = randomWords(this.#host, keyWords);
    this.#previousKey = this.#key;
    this.#rotation = new Alarm(host, () => this.#rotate());
  }

  seal(cookie: StateCookie): Uint8Array {
    if (!this.#rotation.isSet) this.#rotation.set(this.#keyLifeMs); // an endpoint without callers needs no timer
    const bytes = encodeStateCookie(cookie);
    const signature = this.#host.authenticate(this.#key, bytes);
    const sealed = new Uint8Array(signature.length + bytes.length);
    sealed.set(signature);
    sealed.set(bytes, signature.length);
    return sealed;
  }

  /** @returns undefined if the cookie is not ours, or is older than the keys */
  open(sealed: Uint8Array): StateCookie | undefined {
    const signatureBytes = (this.#signatureBytes ??= this.#host.authenticate(this.#key, this.#key).length);
    if (sealed.length <= signatureBytes) return undefined;
    const bytes = sealed.subarray(signatureBytes);
    const signature = sealed.subarray(0, signatureBytes);
    const isOurs = [this.#key, this.#previousKey].some((key) =>
      equalBytes(this.#host.authenticate(key, bytes), signature),
    );
    return isOurs ? decodeStateCookie(bytes) : undefined;
  }

  end(): void {
    this.#rotation.end();
  }

  #rotate(): void {
    this.#previousKey = this.#key;
    this.#key = randomWords(this.#host, keyWords);
  }
}
