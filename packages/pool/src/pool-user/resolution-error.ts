import { denialIn, policyFailureIn, unknownPoolReason } from '@rserpool/pool-engine';
import type { Resolution } from '@rserpool/pool-engine';
import type { LabelSelector } from '@rserpool/wire';
import { noLabelsText } from '../options/labels.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { denied, noRegistrar, obstacleError, unknownPoolBecause } from '../waiting.ts';

/** Explains a failed resolution. @param tried what became of the attempts to reach a registrar */
export function resolutionError(
  pool: string,
  { reason, causes }: Resolution & { ok: false },
  tried: string,
  selector: LabelSelector | undefined,
): RSerPoolError {
  const what = `pool '${pool}'`;
  const denial = denialIn(causes);
  if (denial !== undefined) return obstacleError(what, denied(denial));
  const failure = policyFailureIn(causes);
  if (failure !== undefined) return new RSerPoolError(ErrorCode.noElement, `${what}: ${failure}`);
  switch (reason) {
    case 'unknown-pool':
      return obstacleError(what, unknownPoolBecause(unknownPoolReason(causes)));
    case 'no-element':
      return new RSerPoolError(
        ErrorCode.noElement,
        `${what}: ${unknownPoolReason(causes) ?? noLabelsText(selector) ?? "has no server in service; check its servers with 'rserpool dump'"}`,
      );
    case 'stopped':
      return new RSerPoolError(
        ErrorCode.closed,
        `${what}: the client was closed before the registrar answered; await 'resolve' before 'close'`,
      );
    case 'no-registrar':
      return obstacleError(what, noRegistrar(tried));
    case 'rejected':
    case 'too-many-requests':
      return new RSerPoolError(
        ErrorCode.noRegistrar,
        `${what}: the registrar did not answer: ${reason}; retry later, and check the registrar's log`,
      );
  }
}
