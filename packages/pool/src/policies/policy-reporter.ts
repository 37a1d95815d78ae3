import { callPolicy, describeThrown, policyFailureLog, wrongResult } from '@rserpool/pool-engine';
import type { PolicyFailureHandler } from '@rserpool/pool-engine';
import type { Policy } from '@rserpool/wire';
import type { Log } from '../log.ts';
import { NodeHost } from '../network/node-host.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import type { ElementStatus, PolicyModule } from './policy-module.ts';

/** An ASAP message has at most 65,535 bytes, and a registration also carries addresses and labels. */
const maxReportBytes = 64_000;
/** About what a registrar's default `maxElementBytes` leaves for a report. */
const usualReportBytes = 400;

/**
 * The policy that an element registers, or what `onError` returns.
 * @param onError gets the module's exception, or a TypeError if it would not accept its own report
 */
export function reportedPolicy<Fallback>(
  module: PolicyModule,
  status: ElementStatus,
  onError: (error: unknown) => Fallback,
  maxBytes = Infinity,
): Policy | Fallback {
  const check = (data: unknown): Policy | Fallback => {
    if (!(data instanceof Uint8Array)) throw wrongResult('a Uint8Array', 'report', data);
    if (data.length > maxBytes)
      throw new TypeError(`expected at most ${maxBytes} bytes from report(), got ${data.length}`);
    // A copy, as the network makes one: the module may reuse its buffer.
    const policy = { name: 'other', type: module.type, data: new Uint8Array(data) } as const;
    const checkVerdict = (isAccepted: unknown): Policy => {
      if (isAccepted === true) return policy;
      if (isAccepted !== false) throw wrongResult('true or false', 'accepts', isAccepted);
      throw new TypeError(
        `policy ${module.name}: accepts() refuses the ${data.length} bytes of report(); make both functions use the same format`,
      );
    };
    return callPolicy(() => module.accepts(policy), checkVerdict, onError);
  };
  return callPolicy(
    () => (module.report === undefined ? new Uint8Array() : module.report(status)),
    check,
    onError,
  );
}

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
