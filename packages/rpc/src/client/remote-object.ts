import { NamedSession } from '@rserpool/rpc-engine';
import { TransportError } from '@rserpool/pool-engine';
import { ErrorCode } from '@rserpool/pool';
import { flag, plainObject, wrongArgument } from '@rserpool/pool/internal';
import { CallError, errorOfCall } from '../calls/call-error.ts';
import { invalid } from '../calls/entry-options.ts';
import { CallRequest } from './call-request.ts';
import type { CallTarget } from './call-request.ts';
import { checkCallOptions } from './call-options.ts';
import type { CallOptions } from './call-options.ts';
import { HookedCalls } from './hooked-calls.ts';
import { ItemReader } from './item-reader.ts';
import type { Answer } from './item-reader.ts';
import { OutgoingCall } from './outgoing-call.ts';
import type { SaveOptions } from './save-options.ts';

/** What `await`, JSON, loggers, frameworks and test runners look for on any object. Those of `Object.prototype` are local too. */
const probedNames: ReadonlySet<string> = new Set([
  'then',
  'toJSON',
  '__esModule',
  'getter', // Fastify's decorate
  'setter',
  'asymmetricMatch', // Jest and Vitest
  '_isMockFunction',
  'nodeType',
  'hasAttribute',
  'onModuleInit', // NestJS calls these on each provider
  'onModuleDestroy',
  'onApplicationBootstrap',
  'beforeApplicationShutdown',
  'onApplicationShutdown',
]);
/** These are looked for too, but are likely names of methods: they are local once it is known that the servers have none. */
const likelyNames: ReadonlySet<string> = new Set(['inspect', 'pipe', 'subscribe', 'dispose']);

export interface RemoteParts extends CallTarget {
  /** Every call fails with this. */
  readonly refusal?: CallError | undefined;
  /** The method `session` of a pool. */
  readonly openSession?: (options?: object) => object;
}

/** For a call that is not a plain call of its method. */
type CallPurpose = Partial<Pick<CallRequest, 'isSave' | 'resumes'>>;

const handlerOf = Symbol('handler');

/** Gives an object every method. It is the handler of a proxy, and small, since a front end may hold a million sessions. */
export class RemoteMethods implements ProxyHandler<object> {
  readonly #parts: RemoteParts;
  readonly #hooked: HookedCalls | undefined;

  constructor(parts: RemoteParts) {
    this.#parts = parts;
    this.#hooked = parts.pool.hooks && new HookedCalls(parts.pool.hooks);
  }

  get pool(): CallTarget['pool'] {
    return this.#parts.pool;
  }

  get isNamed(): boolean {
    return this.#parts.session instanceof NamedSession;
  }

  get(target: object, name: string | symbol): unknown {
    const { session, openSession } = this.#parts;
    if (name === 'close' || name === Symbol.asyncDispose) return () => this.#close();
    if (name === 'session') return openSession;
    if (name === handlerOf) return session && this;
    if (typeof name === 'symbol' || this.#isLocal(name)) return Reflect.get(target, name);
    return (input: unknown, options?: CallOptions) => this.call(name, input, options);
  }

  /** @throws RSerPoolError invalid-argument for wrong options */
  call(method: string, input: unknown, given: CallOptions | undefined, purpose?: CallPurpose): Answer {
    const options = checkCallOptions(method, given);
    let request;
    try {
      request = new CallRequest(this.#parts, method, input, options);
    } catch (cause) {
      if (!(cause instanceof TransportError)) throw cause;
      return this.#refuse(method, ErrorCode.invalidArgument, `${method}: ${cause.message}`);
    }
    const { refusal } = this.#parts;
    if (refusal !== undefined) return this.#refuse(method, refusal.code, refusal.message);
    if (request.upload !== undefined && this.isNamed) {
      const text =
        'a named session takes no upload, because a call that loses a race runs again. Upload to a pool that serves an object, and pass an id.';
      return this.#refuse(method, ErrorCode.invalidArgument, `${method}: ${text}`);
    }
    request.isSave = purpose?.isSave === true;
    request.resumes = purpose?.resumes;
    if (this.#hooked !== undefined) return request.reader.answerOf(this.#hooked.make(request));
    const call = new OutgoingCall(request);
    call.begin();
    return request.reader.answerOf(call.result);
  }

  #refuse(method: string, code: string, message: string): Answer {
    const call = { target: this.#parts, method };
    const error = errorOfCall(call, new CallError(code, message));
    return new ItemReader(call).answerOf(Promise.reject(error));
  }

  #isLocal(name: string): boolean {
    const { methods } = this.#parts.pool.client.survey;
    if (likelyNames.has(name)) return methods?.includes(name) === false;
    const isProbed = probedNames.has(name) || name in Object.prototype || /^(?:\$\$|@@|$)/.test(name);
    return isProbed && (name === 'toJSON' || methods?.includes(name) !== true);
  }

  async #close(): Promise<void> {
    const { pool, session } = this.#parts;
    if (session === undefined) return pool.close?.();
    const closed = new Promise<void>((resolve) => {
      if (session instanceof NamedSession) return session.close(resolve);
      session.close();
      resolve();
    });
    for (const hooks of pool.waitingHooks) if (hooks.session === session) hooks.onClose();
    return closed;
  }
}

/** An object whose methods are calls. Looking at it makes none. */
export function remoteObject(parts: RemoteParts): object {
  return new Proxy({}, new RemoteMethods(parts));
}

/** Makes a call whatever its method's name is. @internal */
export function callByName(parts: RemoteParts, method: string, input: unknown, options: CallOptions): Answer {
  return new RemoteMethods(parts).call(method, input, options);
}

/** Saves a session that has no remote object. @internal */
export async function saveParts(parts: RemoteParts, options: CallOptions): Promise<string> {
  return String(await new RemoteMethods(parts).call('save', undefined, options, { isSave: true }));
}

/** @throws RSerPoolError invalid-argument if `session` is none @internal */
export function methodsOfSession(what: string, session: object): RemoteMethods {
  const methods: unknown = Reflect.get(Object(session) as object, handlerOf);
  if (methods instanceof RemoteMethods) return methods;
  throw wrongArgument(what, 'a session', session);
}

/**
 * Returns a session token like `session.save()`, but also works if the session's class has its own method `save`.
 * @throws CallError as for any call, or `no-state` if the pool serves an object
 * @throws RSerPoolError `invalid-argument` if `session` is not a session, or an option is invalid or unknown
 * @example
 * ```ts
 * import { connect, saveSession } from 'rserpool/rpc';
 *
 * declare class Draft {
 *   save(text: string): void;
 * }
 *
 * const draft = connect<typeof Draft>('drafts').session();
 * await draft.save('Dear Ada'); // the class's own method
 * export const token = await saveSession(draft);
 * ```
 */
export async function saveSession(
  session: object,
  options: Pick<CallOptions, 'timeoutMs' | 'signal'> & SaveOptions = {},
): Promise<string> {
  plainObject(options, 'the options of saveSession');
  const methods = methodsOfSession('saveSession', session);
  if (methods.isNamed)
    throw invalid('saveSession: a named session has no token, since each call stores its state');
  const { fresh = false, abandon = false, ...rest } = options;
  flag(fresh, 'fresh');
  flag(abandon, 'abandon');
  return String(
    await methods.call('save', fresh || abandon ? { fresh, abandon } : undefined, rest, { isSave: true }),
  );
}
