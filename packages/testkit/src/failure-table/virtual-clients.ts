// The clients that are engines, with the library's default timeouts.
import { CallClient, CallScheduler, CallServer } from '@rserpool/rpc-engine';
import type { CallService } from '@rserpool/rpc-engine';
import { ServedSession, SessionEngine, plainCookies } from '@rserpool/pool-engine';
import type { SessionEngineOptions, SessionHandler } from '@rserpool/pool-engine';
import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import { poolHandle } from '@rserpool/wire';
import type {
  ElementProcessOptions,
  ElementService,
  ServiceContext,
  UserProcess,
  UserProcessOptions,
} from '@rserpool/virtual-network';
import { chainService } from '../commit-world/chain-service.ts';
import { noCommitCounts } from '../commit-world/chain.ts';

export const pool = poolHandle('pool');

const openTimeoutMs = 5_000;
const callTimeoutMs = 10_000;

/** Makes one request. It calls back only if a server takes it. */
type Request = (onServed: (server: string) => void) => void;

export interface VirtualClient {
  readonly user: Partial<UserProcessOptions>;
  readonly server: (name: string) => Partial<ElementProcessOptions>;
  readonly lookupsPerRequest: number;
  readonly start: (user: UserProcess) => Request;
}

const ignore = (): void => undefined;

export const virtualClients: Readonly<Record<string, VirtualClient>> = {
  'short sessions': sessions(SessionEngine, 0),
  'long sessions': sessions(SessionEngine, 3_000),
  'subscribed sessions': { ...sessions(SessionEngine, 3_000), user: { subscribe: true, items: Infinity } },
  'sessions with commits': {
    ...sessions(CommitSessionEngine, 3_000),
    server: () => ({ service: (context) => chainService(context, { ...noCommitCounts }) }),
  },
  calls: calls(5_000),
};

export function calls(silenceTimeoutMs: number, { hasSignal = false } = {}): VirtualClient {
  return {
    user: { staleCacheMs: 1_000 },
    server: (name) => ({ service: (context) => nameService(name, context) }),
    lookupsPerRequest: 0,
    start: (user) => startCalls(user, silenceTimeoutMs, hasSignal),
  };
}

function partsOf(
  user: UserProcess,
): Pick<SessionEngineOptions, 'host' | 'poolHandle' | 'selector' | 'connectElement'> {
  const port = user.world.sessions.port(user.node);
  return {
    host: user.host,
    poolHandle: pool,
    selector: user.engine,
    connectElement:
      // The second address only stands for the server's host.
      (remote, handler) => port.connect({ ...remote, addresses: remote.addresses.slice(0, 1) }, handler),
  };
}

/** Each request is a new session, which waits for its pool and stays open for `lifeMs`. */
function sessions(Engine: typeof SessionEngine | typeof CommitSessionEngine, lifeMs: number): VirtualClient {
  const start =
    (user: UserProcess): Request =>
    (onServed) => {
      const handler: SessionHandler = {
        onOpen: ({ transport }) => {
          timeout.cancel();
          user.host.setTimer(lifeMs, () => session.close());
          onServed(user.world.nameOf(transport.addresses[0] ?? ''));
        },
        onMessage: ignore,
        onFailover: ignore,
        onResumed: ignore,
        onCookie: ignore,
        onCookieRejected: ignore,
        onWritable: ignore,
        onClosed: ignore,
      };
      const session = new Engine({ ...partsOf(user), openTimeoutMs }, handler);
      const timeout = user.host.setTimer(openTimeoutMs, () => {
        if (session instanceof SessionEngine) session.useBackup();
        if (session.state.phase !== 'open') session.abort();
      });
      session.open();
    };
  return { user: {}, server: () => ({}), lookupsPerRequest: 2, start };
}

function startCalls(user: UserProcess, silenceTimeoutMs: number, hasSignal: boolean): Request {
  const client = new CallClient({ ...partsOf(user), silenceTimeoutMs });
  return (onServed) => {
    const timeout = user.host.setTimer(callTimeoutMs, () => call.cancel());
    const order = { method: 'name', deadlineMs: user.host.nowMs() + callTimeoutMs, hasSignal };
    const call = client.call(order, {
      onEnd: (end) => {
        timeout.cancel();
        if ('result' in end) onServed(String(end.result));
      },
    });
  };
}

function nameService(name: string, { host }: ServiceContext): ElementService {
  const service: CallService = {
    methods: ['name'],
    hasMethod: () => true,
    newState: undefined,
    once: new Set(),
    run: (call) => {
      call.done(name);
      return { onCancel: ignore, onCredit: ignore, onPart: ignore };
    },
  };
  const options = { host, service, digest: String, scheduler: new CallScheduler(host, {}) };
  return {
    sessionCount: 0,
    handOverAll: ignore,
    accept: (association) =>
      new ServedSession(
        association,
        { host, poolHandle: pool, seal: plainCookies },
        (session) => new CallServer(session, options),
      ),
  };
}
