import { CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallService, RunningCall, ServedCall, StateSealing } from '@rserpool/rpc-engine';
import { ServedSession, plainCookies } from '@rserpool/pool-engine';
import type { Association } from '@rserpool/pool-engine';
import type { ElementService, ServiceContext } from '@rserpool/virtual-network';

export interface PausingServerOptions {
  readonly name: string;
  readonly keys: StateSealing['keys'];
  readonly invitesComparison: boolean;
}

/** The result of a call. */
export interface Counted {
  readonly server: string;
  /** The calls of the session so far. */
  readonly count: number;
}

class Counter {
  count = 0;
}

/** Counts the calls of each session. The input of a call is its duration. A call of `pay` must not run twice. */
export class PausingServer implements ElementService, CallService {
  readonly methods = ['add', 'pay'];
  readonly once = new Set(['pay']);
  readonly newState = (): Counter => new Counter();
  readonly #context: ServiceContext;
  readonly #options: PausingServerOptions;
  readonly #scheduler: CallScheduler;
  readonly #servers = new Set<CallServer>();

  constructor(context: ServiceContext, options: PausingServerOptions) {
    this.#context = context;
    this.#options = options;
    this.#scheduler = new CallScheduler(context.host, {});
  }

  get sessionCount(): number {
    return this.#servers.size;
  }

  accept(association: Association): ServedSession {
    const { host, poolHandle, accepts } = this.#context;
    const { keys, invitesComparison } = this.#options;
    const sealing = { poolHandle, keys, wallClockMs: () => host.nowMs(), maxTokenAgeMs: Infinity };
    const options = {
      host,
      service: this,
      digest: String,
      scheduler: this.#scheduler,
      sealing,
      invitesComparison,
    };
    return new ServedSession(association, { host, poolHandle, seal: plainCookies }, (session) => {
      if (!accepts()) session.reject();
      const server = new CallServer(session, options);
      this.#servers.add(server);
      return server;
    });
  }

  handOverAll(): void {
    for (const server of this.#servers) server.leave();
  }

  hasMethod(method: string): boolean {
    return this.methods.includes(method);
  }

  run(call: ServedCall, state: object): RunningCall {
    const count = state instanceof Counter ? ++state.count : 0;
    const result: Counted = { server: this.#options.name, count };
    this.#context.host.setTimer(Number(call.input), () => call.done(result));
    return { onCancel: () => undefined, onCredit: () => undefined };
  }
}
