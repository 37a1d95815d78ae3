import { encodeValue } from '@rserpool/rpc-engine';
import type { CallSession, CallTry, EncodedValue, NamedSession } from '@rserpool/rpc-engine';
import { performance } from '@rserpool/runtime';
import type { CallOptions } from './call-options.ts';
import type { CallingPool } from './calling-pool.ts';
import { ItemReader } from './item-reader.ts';
import type { OutgoingCall } from './outgoing-call.ts';
import { isParentCall } from '../calls/parent-call.ts';
import type { ParentCall } from '../calls/parent-call.ts';
import { enclosingStep } from '../steps/step-context.ts';
import { Upload } from './upload.ts';

/** What servers get for a key that a caller has chosen. */
export function wireKeyOf(pool: string, key: string, mark = ''): string {
  return mark + JSON.stringify([pool, key]);
}

/** What calls need of their client. A `handler` has these parts too, for its in-process server. */
export type CalledPool = Pick<CallingPool, 'name' | 'host' | 'client' | 'holder' | 'store' | CallingParts> &
  Partial<Pick<CallingPool, 'hooks' | 'close'>>;
type CallingParts = 'timeoutMs' | 'timers' | 'waitingHooks' | 'obstacleOf';

/** Where calls go. */
export interface CallTarget {
  readonly pool: CalledPool;
  readonly session: CallSession | NamedSession | undefined;
  /** Set by a gateway, whose callers name a method of the service, and never one of the client. It goes in front of their keys. */
  readonly gatewayKeyMark?: string;
}

/** A call as the application has made it, copied at that moment. A hook may try it more than once. */
export class CallRequest {
  readonly target: CallTarget;
  readonly method: string;
  readonly options: CallOptions;
  readonly input: EncodedValue;
  readonly upload: Upload | undefined;
  readonly parent: ParentCall | undefined;
  readonly key: string | undefined;
  /** A step makes it with the option `key`. If the step is retried, it needs the first answer, and not a refusal. */
  readonly isKeyedInStep: boolean;
  readonly reader: ItemReader;
  /** It saves the session, or reseals a named one, whatever methods the servers have. */
  isSave = false;
  /** The unfinished call of a named session that it continues. */
  resumes: Pick<CallTry, 'resumes' | 'resumesStopped'> | undefined;
  /** The try whose key and progress a hook's next try takes over. Undefined until one has begun. */
  lastBegun: OutgoingCall | undefined;
  /** A try has failed after it started a step, and no other has finished the steps since. */
  isUnfinished = false;
  /** When all its tries together time out, as `performance.now()` counts. Infinity without hooks, or without `timeoutMs`. */
  deadlineMs = Infinity;

  /** @throws TransportError for an input that cannot travel */
  constructor(target: CallTarget, method: string, input: unknown, options: CallOptions) {
    this.target = target;
    this.method = method;
    this.options = options;
    this.reader = new ItemReader(this);
    this.upload = Upload.of(input);
    this.input = encodeValue(this.upload === undefined ? input : this.upload.rest, 'input');
    this.parent = isParentCall(options.parent) ? options.parent : undefined;
    this.isKeyedInStep = options.key !== undefined && (this.parent ?? enclosingStep.getStore()) !== undefined;
    const pool = target.pool.name;
    if (options.key !== undefined) this.key = wireKeyOf(pool, options.key, target.gatewayKeyMark);
    else if (this.parent !== undefined)
      this.key = wireKeyOf(
        pool,
        this.parent.keyOfInner(pool, method, this.input, false),
        this.parent.keyMark,
      );
  }

  /** The servers that its tries have lost. Each try continues the count of the one before it. */
  get serversLost(): number {
    return (this.lastBegun ?? this.reader.call)?.serversLost ?? 0;
  }

  /** Until its own deadline or its parent's. */
  get leftMs(): number {
    const parentMs = this.parent?.leftMs ?? Infinity;
    if (this.deadlineMs === Infinity) return parentMs;
    return Math.min(parentMs, Math.max(0, Math.ceil(this.deadlineMs - performance.now())));
  }
}
