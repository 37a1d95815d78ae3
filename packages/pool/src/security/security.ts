import { EventEmitter } from 'node:events';
import type { AccessRules } from '@rserpool/pool-engine';
import { clearInterval, clearTimeout, setInterval, setTimeout } from '@rserpool/runtime';
import { handshakeRefusals } from '@rserpool/transport';
import type { TlsTransportOptions } from '@rserpool/transport';
import { LabelCounter } from '../http/label-counter.ts';
import type { Log } from '../log.ts';
import type { TransportOptions } from '../network/transport-choice.ts';
import { readSecrets } from './credential.ts';
import type { Secrets } from './credential.ts';
import type { ReadFile } from './text-file.ts';
import { withClientCertificates } from './tls-files.ts';
import { invalidityText, validityOf, warnOfExpiry } from './validity.ts';
import type { Validity } from './validity.ts';
import { WatchedFiles } from './watched-files.ts';

const warnIntervalMs = 3_600_000;
/** Timers do not follow a clock that is set, or a machine that was suspended. */
const longestUncheckedMs = 5_000;
const leastKeyBytes = 16;

/** The certificates, keys and access rules of a component as they are now. @internal */
export class Security extends EventEmitter<{
  change: [];
  /** The certificate was replaced, has expired, or has become valid. */
  validity: [];
}> {
  /** Undefined if no option names a file. */
  readonly files: WatchedFiles<Secrets> | undefined;
  /** Of this component's certificate. */
  validity: Validity | undefined;
  readonly refusedHandshakes = new LabelCounter('reason', handshakeRefusals);
  readonly #givenTls: TlsTransportOptions | undefined;
  readonly #log: Log;
  readonly #warnings: NodeJS.Timeout | undefined;
  #validityWatch: NodeJS.Timeout | undefined;

  /** @throws RSerPoolError invalid-argument */
  constructor(options: TransportOptions, log: Log) {
    super();
    this.#givenTls = options.tls && withClientCertificates(options.tls);
    this.#log = log;
    if ((options.credential ?? options.tlsFiles ?? options.access) !== undefined) {
      this.files = new WatchedFiles<Secrets>((read, before) => usableSecrets(options, read, before), log);
      this.files.onChange = () => {
        this.#inspect();
        this.emit('change');
      };
    }
    this.#inspect();
    this.#warnings = this.validity && setInterval(() => this.#inspect(), warnIntervalMs).unref();
  }

  get tls(): TlsTransportOptions | undefined {
    return this.#givenTls ?? this.files?.value.tls;
  }

  get rules(): AccessRules | undefined {
    return this.files?.value.rules;
  }

  get stateKey(): string | undefined {
    return this.files?.value.stateKey;
  }

  close(): void {
    this.files?.close();
    clearInterval(this.#warnings);
    clearTimeout(this.#validityWatch);
  }

  #inspect(): void {
    this.validity = validityOf(this.tls);
    if (this.validity !== undefined) {
      this.#watchValidity(this.validity, invalidityText(this.validity));
      warnOfExpiry(this.validity, this.#log);
    }
    this.emit('validity');
    const keyBytes = this.tls?.client?.pskCallback?.(null)?.psk.byteLength ?? Infinity;
    if (keyBytes < leastKeyBytes)
      this.#log('warn', 'the pre-shared key can be guessed', {
        text: "the key is too short; generate one with 'openssl rand -hex 32'",
        keyBytes,
      });
  }

  #watchValidity(validity: Validity, problem: string | undefined): void {
    const leftMs = problem === undefined ? validity.untilMs + 1 - Date.now() : Infinity;
    const look = (): void =>
      invalidityText(validity) === problem ? this.#watchValidity(validity, problem) : this.#inspect();
    clearTimeout(this.#validityWatch);
    this.#validityWatch = setTimeout(look, Math.max(1, Math.min(leftMs, longestUncheckedMs))).unref();
  }
}

/** A certificate that peers would refuse never replaces one that works. */
function usableSecrets(options: TransportOptions, read: ReadFile, before: Secrets | undefined): Secrets {
  const found = readSecrets(options, read);
  // A server that loses its role loses this file too. The new rules must hold, and its last cookies stay sealed.
  const secrets = { ...found, stateKey: found.stateKey ?? before?.stateKey };
  if (before === undefined || invalidityText(validityOf(before.tls)) !== undefined) return secrets;
  const problem = invalidityText(validityOf(secrets.tls));
  if (problem !== undefined) throw new Error(`in the new files, ${problem}`);
  return secrets;
}
