import { ResultPacker, usageError } from '@rserpool/rpc-engine';
import type {
  CallService,
  HeldBudget,
  Journal,
  RunningCall,
  ServedCall,
  StartedStep,
} from '@rserpool/rpc-engine';
import type { Log } from '@rserpool/pool';
import { wrongArgument } from '@rserpool/pool/internal';
import { AsyncContext } from '@rserpool/runtime';
import { schemasOf } from './contracts.ts';
import { HandlerCall } from './handler-call.ts';
import { HandlerRun } from './handler-run.ts';
import type { Handler } from './handler-run.ts';
import { heapBudgets } from './heap-budgets.ts';
import type { ServeOptions, ServiceOptions } from './serve-options.ts';
import { ancestryOf, checkNames, servedMethods, wrongHandler } from './served-methods.ts';
import type { Method } from './served-methods.ts';
import { serverHookOf } from './server-hooks.ts';
import { checkStateClass } from './state-class.ts';
import type { SessionClass } from './state-class.ts';
import { startedStepsOf } from '../steps/running-step.ts';
import { StepLog } from '../steps/step-log.ts';
import { StepMonitor } from '../steps/step-monitor.ts';
import type { StepTestOptions } from '../steps/test-checks.ts';
import { shownMessage } from './shown-message.ts';

/** Runs the methods of an object, or of a class with an instance for each session. */
export class Handlers implements CallService {
  readonly newState: (() => object) | undefined;
  readonly outsideState: ReadonlySet<PropertyKey> | undefined;
  readonly once: ReadonlySet<string>;
  readonly methods: readonly string[];
  readonly hidesSave: boolean;
  readonly migrate: CallService['migrate'];
  readonly packer = new ResultPacker();
  readonly maxStateBytes: number | undefined;
  readonly budget: HeldBudget | undefined;
  readonly hasOwners: boolean;
  readonly steps = new StepMonitor();
  readonly busy = { runs: 0 };
  readonly #handlers = new Map<string, Handler>();
  /** For a named session's holder that only asks whether the hooks and `owner` admit its caller. */
  readonly #check: Handler;
  readonly #pool: string;
  readonly #context: unknown;
  readonly #isTest: boolean;
  /** `serve('carts', new Cart())` is right for calls without a session, and most likely a mistake for others. */
  #warnsOfSessions: boolean;

  /** @throws RSerPoolError invalid-argument for what cannot be served */
  constructor(
    pool: string,
    handlers: unknown,
    options: ServiceOptions<object, unknown> & Pick<ServeOptions, 'memoryBudget'>,
    log: Log,
    testing?: StepTestOptions,
  ) {
    const { inputs = {}, around = [], once = [], readAhead = [] } = options;
    const Session = typeof handlers === 'function' ? (handlers as SessionClass) : undefined;
    const target: unknown = Session === undefined ? handlers : Session.prototype;
    if (typeof target !== 'object' || target === null)
      throw wrongArgument('serve', 'an object with methods, or a class', handlers);
    this.outsideState = Session && checkStateClass(Session, options.maxStateBytes);
    this.newState = Session && (() => new Session());
    const methods = servedMethods(target, options.methods);
    if (methods.size === 0) throw wrongArgument('serve', 'at least one method', handlers);
    checkFit(options, methods, Session !== undefined);
    const schemas = schemasOf(inputs, methods);
    const hook = serverHookOf(around);
    this.budget = options.memoryBudget === false ? undefined : heapBudgets().held;
    const handlerOf = (method: Method, name: string): Handler => ({
      method,
      target: Session === undefined ? target : undefined,
      schema: schemas.get(name),
      // Ahead of its reader, a stream would miss the reader's calls, and change the state for items that nobody takes.
      isPaced: Session !== undefined && !readAhead.includes(name),
      testing,
      monitor: this.steps,
      hook,
      mapItems: options.mapItems,
      ownerOf: options.owner,
      log,
      busy: this.busy,
      budget: this.budget,
    });
    for (const [name, method] of methods) this.#handlers.set(name, handlerOf(method, name));
    this.#check = { ...handlerOf(() => undefined, ''), schema: undefined };
    this.maxStateBytes = options.maxStateBytes;
    this.hasOwners = options.owner !== undefined;
    this.once = new Set(once);
    this.methods = [...methods.keys()];
    this.hidesSave = Session !== undefined && !methods.has('save') && definesSave(target);
    this.migrate = options.migrate && inPlace(options.migrate);
    this.#pool = pool;
    this.#context = options.context;
    this.#isTest = testing !== undefined;
    this.#warnsOfSessions = Session === undefined && ancestryOf(target).own.length > 1;
  }

  hasMethod(name: string): boolean {
    return this.#handlers.has(name);
  }

  shownMessage(thrown: unknown): string {
    return shownMessage(thrown, this.#isTest);
  }

  stepsOf(journal: Journal, callKey: string): StartedStep[] {
    return startedStepsOf(new StepLog(journal), callKey);
  }

  run(served: ServedCall, state: object): RunningCall {
    // In a `handler`, the context is that of the finisher's request, where a hook could find that one's login.
    if (served.finishing === 'as-caller') return AsyncContext.root.run(() => this.#run(served, state));
    return this.#run(served, state);
  }

  #run(served: ServedCall, state: object): RunningCall {
    const handler = served.isCheck ? this.#check : this.#handlers.get(served.method);
    if (handler === undefined) throw new RangeError(`there is no method '${served.method}'`);
    const call = new HandlerCall(served, this.#pool, this.#context, handler);
    if (this.#warnsOfSessions && served.hasSession) {
      this.#warnsOfSessions = false;
      const text =
        "'serve' was given an instance. Pass the class instead if each session needs its own state.";
      handler.log('warn', 'all sessions share one object', { text, pool: this.#pool });
    }
    void new HandlerRun(handler, served, call, state).run();
    return call;
  }
}

/** @throws RSerPoolError invalid-argument for options that do not fit what is served */
function checkFit(
  options: ServiceOptions<object, unknown>,
  methods: ReadonlyMap<string, unknown>,
  isClass: boolean,
): void {
  const { once = [], readAhead = [] } = options;
  checkNames('once', once, methods);
  checkNames('readAhead', readAhead, methods);
  if (isClass && once.length > 0)
    throw wrongHandler(
      "option 'once' is for an object, not a class. Remove it, and put side effects into 'call.step' with the step's idempotency key.",
    );
  if (!isClass && options.migrate !== undefined)
    throw wrongHandler(
      "option 'migrate' is for a class, because an object has no session state. Remove it, or serve a class.",
    );
}

/** Rejects a migration whose work would be lost: a new object is ignored, and a promise would land in the middle of a call. */
function inPlace(migrate: (state: never, stored: never) => unknown): CallService['migrate'] {
  return (state, stored) => {
    const result = migrate(state as never, stored as never);
    if (result instanceof Promise) {
      result.catch(() => undefined);
      throw usageError(
        "'migrate' must not be async. Update the state synchronously, and do any I/O in a handler.",
      );
    }
    if (typeof result === 'object' && result !== null && result !== state)
      throw usageError(
        "'migrate' has returned an object, which would be ignored. Change its first argument in place, and return nothing.",
      );
  };
}

function definesSave(target: object): boolean {
  return ancestryOf(target).own.some((owner) => Object.hasOwn(owner, 'save'));
}
