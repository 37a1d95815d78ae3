import type { PoolElementEvent } from '@rserpool/pool-engine';
import type { ServerStatus, ServiceState } from '@rserpool/wire';
import type { ServedSession } from './served-session.ts';

/** The events of a server. */
export interface PoolElementEvents {
  /** The registration has changed. `event.type` says how: 'registered', 'rejected' or 'home-lost', for example. */
  event: [event: PoolElementEvent];
  /** A client has connected. For `serve`, that connection carries all sessions of the client. */
  session: [session: ServedSession];
  /** The option `serve` of `PoolElement.register` or a listener of a session has thrown. The error was logged, and the session was aborted. */
  'serve-error': [error: unknown, session: ServedSession];
  /** The server has left its pool because its health check fails (false), or is back in it (true). */
  health: [isHealthy: boolean];
  /**
   * `rserpool drain` has taken the server out of service ('draining'), its last session has left ('drained'), or it was put back
   * ('serving').
   */
  service: [state: ServiceState];
  /** The server's `status` has changed. */
  status: [status: ServerStatus];
  /** The files of the credential have changed; this is the text of its keys for the state of sessions. @internal */
  'state-key': [text: string];
}
