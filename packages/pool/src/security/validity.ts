import { certificatesIn } from '@rserpool/transport';
import type { TlsTransportOptions } from '@rserpool/transport';
import type { Log } from '../log.ts';

/** Milliseconds since 1970. */
export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

const warnBeforeMs = 30 * 86_400_000;

/** When this process's certificate and those that vouch for it are all valid; undefined without one. */
export function validityOf(tls: TlsTransportOptions | undefined): Validity | undefined {
  const { cert, ca } = tls?.server ?? tls?.client ?? {};
  const chain = certificatesIn([cert].flat().join('\n'));
  const [own] = chain;
  if (own === undefined) return undefined;
  const issuers = certificatesIn([ca].flat().join('\n')).filter((issuer) =>
    chain.at(-1)?.checkIssued(issuer),
  );
  const endsMs = chain.map(({ validTo }) => Date.parse(validTo));
  if (issuers.length > 0) endsMs.push(Math.max(...issuers.map(({ validTo }) => Date.parse(validTo))));
  return { fromMs: Date.parse(own.validFrom), untilMs: Math.min(...endsMs) };
}

/** Why peers refuse the certificate now; undefined if it is valid. */
export function invalidityText(validity: Validity | undefined): string | undefined {
  const { fromMs = 0, untilMs = Infinity } = validity ?? {};
  if (Date.now() > untilMs)
    return `the certificate of this process expired at ${new Date(untilMs).toISOString()}`;
  return Date.now() < fromMs
    ? `the certificate of this process is valid only from ${new Date(fromMs).toISOString()}`
    : undefined;
}

/** Warns in the last 30 days of a certificate, or in the last quarter of a shorter life. */
export function warnOfExpiry(validity: Validity, log: Log): void {
  const { fromMs, untilMs } = validity;
  const text = invalidityText(validity);
  if (text !== undefined) log('error', 'certificate not valid', { text });
  else if (untilMs - Date.now() < Math.min(warnBeforeMs, (untilMs - fromMs) / 4))
    log('warn', 'certificate expires soon', { text: `renew it before ${new Date(untilMs).toISOString()}` });
}
