import { describeThrown, policyFailureLog } from '@rserpool/pool-engine';
import type { PolicyFailureHandler } from '@rserpool/pool-engine';
import type { Policy } from '@rserpool/wire';
import type { Log } from '../log.ts';
import { NodeHost } from '../network/node-host.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import type { ElementStatus, PolicyModule } from './policy-module.ts';
import { reportedPolicy } from './reported-policy.ts';

/** An ASAP message has at most 65,535 bytes, and a registration also carries addresses and labels. */
const maxReportBytes = 64_000;
/** About what a registrar's default `maxElementBytes` leaves for a report. */
const usualReportBytes = 400;

/** A report has read `sessions` at a server that cannot count them. */
class UnknownSessionsError extends Error {}

/**
 * The status of a server that cannot count its sessions. A report that reads `sessions` fails, since any number would be wrong.
 * @param advice tells the user what to do then
 */
export function statusWithoutSessions(known: Omit<ElementStatus, 'sessions'>, advice: string): ElementStatus {
  return {
    ...known,
    get sessions(): number {
      throw new UnknownSessionsError(`it reads 'sessions', but ${advice}`);
    },
  };
}

/** Runs the `report` function of one server. While that fails, the failure is logged and the last report stays valid. */
export class PolicyReporter {
  readonly #module: PolicyModule;
  readonly #logFailure: PolicyFailureHandler;
  readonly #log: Log;
  #last: Policy | undefined;
  #hasWarnedOfSize = false;

  constructor(module: PolicyModule, log: Log) {
    this.#module = module;
    this.#log = log;
    this.#logFailure = policyFailureLog(module.name, new NodeHost(log));
  }

  /** @throws RSerPoolError invalid-argument if the first report fails */
  report(status: ElementStatus): Policy {
    let cause: unknown;
    this.#last = reportedPolicy(
      this.#module,
      status,
      (error) => {
        cause = error;
        const isUsageError = error instanceof UnknownSessionsError && this.#last === undefined;
        if (!isUsageError) this.#logFailure(error, 'report');
        return this.#last;
      },
      maxReportBytes,
    );
    if (this.#last?.name === 'other') this.#warnIfLarge(this.#last.data.length);
    if (this.#last !== undefined) return this.#last;
    const text = `policy ${this.#module.name}: its first report() has failed: ${describeThrown(cause).message}`;
    throw new RSerPoolError(ErrorCode.invalidArgument, text, { cause });
  }

  /** A registrar's rejection does not tell the server which limit it has exceeded. */
  #warnIfLarge(sizeBytes: number): void {
    if (sizeBytes <= usualReportBytes || this.#hasWarnedOfSize) return;
    this.#hasWarnedOfSize = true;
    this.#log('warn', 'large policy report', {
      text: `report() of ${this.#module.name} returned ${sizeBytes} bytes. Registrars reject more than about ${usualReportBytes} unless you raise their limit maxElementBytes`,
    });
  }
}
