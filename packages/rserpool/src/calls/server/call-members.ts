// Without `strict`, a method may take its Call for an options object, so these two members exist only where the rules list them.
// A Call gets no further members, since applications own all other names on it. Offer a new feature as a function that takes the call.
import { HandlerCall } from './handler-call.ts';
import type { StepFunction, StreamFunction } from './steps/step-types.ts';

/** The functions are bound, since handlers destructure their Call. */
const getters = {
  step(this: HandlerCall): StepFunction {
    const steps = HandlerCall.stepsOf(this);
    return steps.step.bind(steps) as StepFunction;
  },
  stream(this: HandlerCall): StreamFunction {
    const steps = HandlerCall.stepsOf(this);
    return steps.stream.bind(steps) as StreamFunction;
  },
};

/** A member that not every Call has. */
export type CallMember = keyof typeof getters;

/** Methods share their classes, which keeps property access fast. */
const classes = new Map<string, typeof HandlerCall>();

/** The class of Calls that have these members. Applications can overwrite them. */
export function callClassWith(members: readonly CallMember[]): typeof HandlerCall {
  const known = classes.get(members.join());
  if (known !== undefined) return known;
  class Call extends HandlerCall {}
  for (const name of members)
    Object.defineProperty(Call.prototype, name, {
      configurable: true,
      get: getters[name],
      set(this: Call, value: unknown) {
        Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
      },
    });
  classes.set(members.join(), Call);
  return Call;
}
