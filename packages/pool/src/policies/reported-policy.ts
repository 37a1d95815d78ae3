import { callPolicy, wrongResult } from '@rserpool/pool-engine';
import type { Policy } from '@rserpool/wire';
import type { ElementStatus, PolicyModule } from './policy-module.ts';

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
