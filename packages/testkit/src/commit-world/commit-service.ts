import type { Association, AssociationHandler } from '@rserpool/pool-engine';
import type { ServedCommitSession } from '@rserpool/pool-engine/internal';
import type { ElementService, ServiceContext } from '@rserpool/virtual-network';

/** The application of one session. */
interface CommitServer {
  readonly engine: ServedCommitSession;
  drain(): void;
}

type NewServer = (association: Association, onDown: () => void) => CommitServer;

const ignore = (): void => undefined;

/** The callbacks that a server's handler must have, for those that do not need them. */
export const ignoredEvents = {
  onNewSession: ignore,
  onMessagesEnded: ignore,
  onWritable: ignore,
  onStateRefused: ignore,
  onSealFailed: ignore,
  onCloseAcknowledged: ignore,
} as const;

/** Gives each session with commits a server of its own. */
export class CommitService implements ElementService {
  readonly #context: ServiceContext;
  readonly #newServer: NewServer;
  readonly #servers = new Set<CommitServer>();

  constructor(context: ServiceContext, newServer: NewServer) {
    this.#context = context;
    this.#newServer = newServer;
  }

  get sessionCount(): number {
    return this.#servers.size;
  }

  accept(association: Association): AssociationHandler {
    const server: CommitServer = this.#newServer(association, () => this.#servers.delete(server));
    this.#servers.add(server);
    if (!this.#context.accepts()) server.engine.reject();
    return server.engine;
  }

  handOverAll(): void {
    for (const server of this.#servers) server.drain();
  }

  resealAll(): void {
    for (const { engine } of this.#servers) engine.reseal();
  }
}
