import { printable } from '@rserpool/wire';
import type { Host } from '../port/host.ts';
import { redactCredentials } from '../redact-credentials.ts';

/** Gets what a method of a custom policy has thrown, or a TypeError about what it has returned. */
export type PolicyFailureHandler = (error: unknown, method: string) => void;

/** A policy that fails for every request is logged once in this time for each of its methods. */
const logPauseMs = 10_000;

/** Logs the failures of a custom policy with their stack, and counts those that follow too soon. */
export function policyFailureLog(policy: string, host: Pick<Host, 'log' | 'nowMs'>): PolicyFailureHandler {
  const methods = new Map<string, { readonly loggedAtMs: number; omitted: number }>();
  return (error, method) => {
    const last = methods.get(method);
    if (last !== undefined && host.nowMs() - last.loggedAtMs < logPauseMs) {
      last.omitted++;
      return;
    }
    methods.set(method, { loggedAtMs: host.nowMs(), omitted: 0 });
    const { message, stack } = describeThrown(error);
    host.log('error', 'policy failed', {
      text: `${policy}, ${method}(): ${message}`,
      policy,
      ...(last !== undefined && last.omitted > 0 && { omittedFailures: last.omitted }),
      ...(stack !== undefined && { stack }),
    });
  };
}

/** Message and stack of anything that JavaScript can throw, safe to print. */
export function describeThrown(thrown: unknown): { message: string; stack: string | undefined } {
  try {
    const { message = thrown, stack } = Object(thrown) as { message?: unknown; stack?: unknown };
    return {
      message: printable(redactCredentials(String(message))),
      stack:
        typeof stack === 'string'
          ? redactCredentials(stack).split('\n').map(printable).join('\n')
          : undefined,
    };
  } catch {
    return { message: 'a value that has no text', stack: undefined };
  }
}

/**
 * Calls a method of a custom policy. An exception, or a later rejection of a promise that it returns, goes to `onError`.
 * @param check throws if the result is wrong
 * @returns what `check` returns, or else `onError`
 */
export function callPolicy<T, Fallback>(
  call: () => unknown,
  check: (result: unknown) => T,
  onError: (error: unknown) => Fallback,
): T | Fallback {
  try {
    const result = call();
    if (result instanceof Promise) result.catch(onError);
    return check(result);
  } catch (error) {
    return onError(error);
  }
}

/** The error for a wrong result of a method. */
export function wrongResult(expected: string, method: string, result: unknown): TypeError {
  const kind = result === null ? 'null' : typeof result;
  const got = result instanceof Promise ? 'a promise: this method cannot be async' : kind;
  return new TypeError(`expected ${expected} from ${method}(), got ${got}`);
}
