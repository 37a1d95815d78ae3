import type { Mutation } from './mutation.ts';

const inSteps = (name: string) => ({ package: 'rpc', file: `steps/${name}.ts` });

/** Of the checks on steps: what may be recorded, what finishes a call, and which calls may have steps. */
export const rpcStepMutations: readonly Mutation[] = [
  {
    name: 'any-exception-finishes-call',
    broken: 'a SyntaxError after a charge discards the journal',
    ...inSteps('step-run'),
    from: 'isTerminalError(thrown) && ',
    to: '!(thrown instanceof TypeError) && ',
  },
  {
    name: 'unsendable-error-finishes-call',
    broken: 'a CallError whose data the caller cannot get discards the journal',
    ...inSteps('step-run'),
    from: ' && rejectionOfErrorData(thrown.data) === undefined',
    to: '',
  },
  {
    name: 'no-error-finishes-call',
    broken: 'a declined charge leaves its call unfinished',
    ...inSteps('step-run'),
    from: 'isTerminalError(thrown) && ',
    to: 'false && ',
  },
  {
    name: 'instance-is-a-result',
    broken: "a step's result is recorded without its class",
    ...inSteps('step-executor'),
    from: "plainTextOf(value, 'result')",
    to: "plainTextOf(JSON.parse(JSON.stringify(value)), 'result')",
  },
  {
    name: 'instance-is-a-part',
    broken: "a source's part is recorded without its class",
    ...inSteps('step-executor'),
    from: "plainTextOf(part, 'part')",
    to: "plainTextOf(JSON.parse(JSON.stringify(part)), 'part')",
  },
  {
    name: 'error-subclass-is-recorded',
    broken: 'a step may end with a subclass of CallError',
    ...inSteps('recorded-value'),
    from: 'if (isSubclassInstance(error))',
    to: 'if (false)',
  },
  {
    name: 'error-property-is-recorded',
    broken: "a step's error may have properties of its own",
    ...inSteps('recorded-value'),
    from: 'extra !== undefined',
    to: 'false',
  },
  {
    name: 'instance-is-error-data',
    broken: "the data of a step's error is recorded without its class",
    ...inSteps('recorded-value'),
    from: 'return rejectionOfErrorData(error.data);',
    to: 'error.data &&= JSON.parse(JSON.stringify(error.data));',
  },
  {
    name: 'plain-error-is-rejected',
    broken: 'the standard properties of an error count as its own',
    ...inSteps('recorded-value'),
    from: '!standardProperties.has(key)',
    to: 'true',
  },
  {
    name: 'steps-without-a-key',
    broken: 'a call that no retry could resume starts its steps',
    ...inSteps('call-steps'),
    from: 'this.served.isResumable',
    to: 'true',
  },
  {
    name: 'keyed-call-is-rejected',
    broken: 'a call with a key but without a session can have no steps',
    file: 'server/incoming-call.ts',
    from: ' || chosenKey !== undefined',
    to: '',
  },
  {
    name: 'step-starts-inside-step',
    broken: 'a step runs inside the function of another, which a replay skips',
    ...inSteps('step-run'),
    from: 'outer?.served === this.#context.served',
    to: 'false',
  },
  {
    name: 'keys-never-expire',
    broken: 'a step without keyTtlMs is repeated after more than a day',
    ...inSteps('step-arguments'),
    from: '?? defaultKeyTtlMs',
    to: '?? Infinity',
  },
  {
    name: 'default-overrides-key-ttl',
    broken: "a step's own keyTtlMs is ignored",
    ...inSteps('step-arguments'),
    from: 'checked.keyTtlMs ?? defaultKeyTtlMs',
    to: 'defaultKeyTtlMs',
  },
];
