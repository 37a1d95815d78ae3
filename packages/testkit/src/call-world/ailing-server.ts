import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallFailure, CallLimits, CallService, RunningCall, ServedCall } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import type { ElementService, ServiceContext } from '@rserpool/virtual-network';

/** What a server does with its calls. A world changes that at any time. */
export interface Condition {
  /** Infinity: the handler hangs. */
  workMs: () => number;
  failure: () => CallFailure | undefined;
  /** Of its database. Handlers queue for them, and ignore their signals. */
  connections: number;
}

export interface AilingOptions {
  readonly name: string;
  readonly condition: Condition;
  readonly limits: Partial<CallLimits>;
  readonly invitesComparison: boolean;
}

/** A server that stays alive however bad it is. It answers with its name. */
export class AilingServer implements ElementService, CallService {
  readonly sessionCount = 0;
  readonly methods = ['work'];
  readonly newState = undefined;
  readonly once = new Set<string>();
  readonly #context: ServiceContext;
  readonly #options: AilingOptions;
  readonly #scheduler: CallScheduler;
  readonly #queries: (() => void)[] = [];
  #connected = 0;

  constructor(context: ServiceContext, options: AilingOptions) {
    this.#context = context;
    this.#options = options;
    this.#scheduler = new CallScheduler(context.host, options.limits);
  }

  accept(association: Parameters<ElementService['accept']>[0]): ServedSession {
    const { host, poolHandle } = this.#context;
    const { invitesComparison } = this.#options;
    const options = { host, service: this, digest: String, scheduler: this.#scheduler, invitesComparison };
    return new ServedSession(
      association,
      { host, poolHandle, seal: plainCookies },
      (session) => new CallServer(session, options),
    );
  }

  handOverAll(): void {
    for (const session of this.#scheduler.sessions.values()) session.leave();
  }

  hasMethod(): boolean {
    return true;
  }

  run(call: ServedCall): RunningCall {
    const { name, condition } = this.#options;
    const [failure, workMs] = [condition.failure(), condition.workMs()];
    let isRunning = failure === undefined;
    let onLateEnd: (() => void) | undefined;
    const end = (): void => {
      isRunning = false;
      this.#connected--;
      this.#queries.shift()?.();
      onLateEnd?.();
      call.done(name);
    };
    const query = (): void => {
      this.#connected++;
      if (workMs < Infinity) this.#context.host.setTimer(workMs, end);
    };
    if (failure !== undefined) call.fail(failure);
    else if (this.#connected < condition.connections) query();
    else this.#queries.push(query);
    return {
      onCancel: () => undefined,
      onCredit: () => undefined,
      outlives: (onEnd) => ((onLateEnd = onEnd), isRunning),
    };
  }
}
