import { types } from 'node:util';
import { ResultPacker } from '@rserpool/call-engine';
import type { CallKind, CallService, RunningCall, ServedCall, ValueCodec } from '@rserpool/call-engine';
import type { Log } from '@rserpool/pool';
import { wrongArgument } from '@rserpool/pool/internal';
import { callRulesOf } from '../../compatibility/call-table.ts';
import { callClassWith } from './call-members.ts';
import { schemasOf } from './contracts.ts';
import { HandlerRun } from './handler-run.ts';
import type { Handler } from './handler-run.ts';
import { nested } from '../hooks.ts';
import type { ServiceOptions } from './serve-options.ts';
import { ancestryOf, checkNames, servedMethods, wrongHandler } from './served-methods.ts';
import type { Method } from './served-methods.ts';
import { StepMonitor } from './steps/step-monitor.ts';
import type { StepTestOptions } from './steps/test-checks.ts';

const notReplayable =
  "steps cannot be used with a hook that iterates streams, or with compatibility '0.1'. Set the option 'strict', and change items with 'mapItems'.";

/** Runs the methods of an object, or of a class with an instance for each session. */
export class Handlers implements CallService {
  readonly newState: (() => object) | undefined;
  readonly outsideState: ReadonlySet<PropertyKey> | undefined;
  readonly once: ReadonlySet<string>;
  readonly methods: readonly string[];
  readonly hidesSave: boolean;
  readonly methodHint: string;
  readonly migrate: CallService['migrate'];
  readonly codec: ValueCodec;
  readonly packer: ResultPacker | undefined;
  readonly waitsForHandlers: boolean;
  readonly trustsReruns: boolean;
  readonly maxStateBytes: number | undefined;
  readonly undoesTimedOutStreams: boolean;
  readonly hasOwners: boolean;
  readonly steps: StepMonitor;
  readonly busy = { runs: 0 };
  readonly #handlers = new Map<string, Handler>();
  readonly #pool: string;
  readonly #context: unknown;
  /** `serve('carts', new Cart())` is right for calls without a session, and most likely a mistake for others. */
  #warnsOfSessions: boolean;

  /** @throws RSerPoolError invalid-argument for what cannot be served */
  constructor(
    pool: string,
    handlers: unknown,
    options: ServiceOptions<object, unknown>,
    log: Log,
    rules = callRulesOf({ environment: false }),
    testing?: StepTestOptions,
  ) {
    const { inputs = {}, around = [], once = [], readAhead = [] } = options;
    const Session = rules.isClass(handlers) ? handlers : undefined;
    const target: unknown = Session === undefined ? handlers : Session.prototype;
    if (typeof target !== 'object' || target === null)
      throw wrongArgument('serve', 'an object with methods, or a class', handlers);
    this.steps = new StepMonitor(target, log);
    this.outsideState = Session && rules.checkClass(Session, options.maxStateBytes);
    this.newState = Session && (() => new Session());
    const methods = servedMethods(target, options.methods);
    if (methods.size === 0) throw wrongArgument('serve', 'at least one method', handlers);
    checkFit(options, methods, Session !== undefined);
    const schemas = schemasOf(inputs, methods);
    const hooks = [around].flat();
    const guard = rules.newGuard();
    const outer = hooks.splice(0, rules.countOuterHooks(hooks)).map((hook) => guard.watch(hook));
    for (const [name, method] of methods) {
      const style = rules.styleOf(method, Session !== undefined && !readAhead.includes(name));
      const isReplayable = hooks.length === 0 && style.kind !== 'snapshot';
      this.#handlers.set(name, {
        method,
        target: Session === undefined ? target : undefined,
        schema: schemas.get(name),
        receive: rules.receive,
        ...style,
        whyNoSteps: isReplayable ? undefined : notReplayable,
        unwinds: options.unwind === true,
        stepRules: rules.steps,
        allowsUploadReuse: rules.allowsUploadReuse,
        testing,
        monitor: this.steps,
        resumesByHand: rules.resumesByHand,
        Call: callClassWith(rules.callMembers(method, [around].flat())),
        outerHook: outer.length > 0 ? nested(outer) : undefined,
        innerHook: hooks.length > 0 ? nested(hooks) : undefined,
        guard,
        hidesCode: rules.hidesCode,
        rejectionOfErrorData: rules.rejectionOfErrorData,
        mapItems: options.mapItems,
        ownerOf: options.owner,
        log,
        busy: this.busy,
      });
    }
    warnOfAmbiguousOptions(pool, methods, (method) => rules.hasAmbiguousOption(method, [around].flat()), log);
    this.maxStateBytes = options.maxStateBytes;
    this.hasOwners = options.owner !== undefined;
    this.once = new Set(once);
    this.methods = [...methods.keys()];
    this.methodHint = rules.methodHint;
    this.hidesSave = Session !== undefined && !methods.has('save') && definesSave(target);
    this.migrate = options.migrate && synchronous(options.migrate);
    this.codec = rules.codec;
    this.packer = packerFor(rules.codec);
    this.waitsForHandlers = rules.waitsForHandlers;
    this.trustsReruns = rules.trustsReruns;
    this.undoesTimedOutStreams = rules.undoesTimedOutStreams;
    this.#pool = pool;
    this.#context = options.context;
    this.#warnsOfSessions = Session === undefined && ancestryOf(target).own.length > 1;
  }

  kindOf(name: string): CallKind | undefined {
    return this.#handlers.get(name)?.kind;
  }

  run(served: ServedCall, state: object): RunningCall {
    const handler = this.#handlers.get(served.method);
    if (handler === undefined) throw new RangeError(`there is no method '${served.method}'`);
    const call = new handler.Call(served, this.#pool, this.#context, handler);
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
  const { once = [], readAhead } = options;
  if (options.strict === true && options.methods === undefined)
    throw wrongHandler(
      `with 'strict', the option 'methods' is required. List the methods that clients may call, out of: ${[...methods.keys()].join(', ')}`,
    );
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

function warnOfAmbiguousOptions(
  pool: string,
  methods: ReadonlyMap<string, Method>,
  isAmbiguous: (method: Method) => boolean,
  log: Log,
): void {
  const names = [...methods].filter(([, method]) => isAmbiguous(method)).map(([name]) => name);
  if (names.length === 0) return;
  const text =
    "These methods read 'step' or 'stream' from their second parameter, and get the Call's function. If you mean your own option, give the parameter a default, as in 'options = {}'. If you mean the function, name the parameter 'call'.";
  log('warn', 'ambiguous option', { text, pool, methods: names.join(', ') });
}

/** What a promise did later would be lost, or land in the middle of a call. */
function synchronous(migrate: (state: never, stored: never) => unknown): CallService['migrate'] {
  return (state, stored) => {
    const result = migrate(state as never, stored as never);
    if (!(result instanceof Promise)) return;
    result.catch(() => undefined);
    throw new TypeError(
      "'migrate' must not be async. Update the state synchronously, and do any I/O in a handler.",
    );
  };
}

function definesSave(target: object): boolean {
  return ancestryOf(target).own.some((owner) => Object.hasOwn(owner, 'save'));
}

function packerFor({ arrayProperties }: ValueCodec): ResultPacker | undefined {
  return arrayProperties === undefined ? undefined : new ResultPacker({ types, arrayProperties });
}
