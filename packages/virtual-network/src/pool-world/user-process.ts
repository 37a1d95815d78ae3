import { PoolUserEngine, SessionEngine } from '@rserpool/pool-engine';
import type {
  Association,
  ElementConnector,
  PoolUserEngineOptions,
  SessionEngineOptions,
  SessionHandler,
} from '@rserpool/pool-engine';
import { CommitSessionEngine } from '@rserpool/pool-engine/internal';
import type { SavedSession } from '@rserpool/pool-engine/internal';
import { poolHandle } from '@rserpool/wire';
import type { AsapMessage } from '@rserpool/wire';
import { NumberedRequests } from './numbered-requests.ts';
import type { AnySessionEngine } from './numbered-requests.ts';
import type { PoolWorld } from './pool-world.ts';
import { asapPort } from './registrar-process.ts';
import { tappedConnector } from './tapped-channel.ts';
import type { WiringEnd } from './wiring.ts';
import { WorldProcess } from './world-process.ts';
import type { ProcessOptions } from './world-process.ts';

export interface UserProcessOptions
  extends ProcessOptions, Partial<Omit<PoolUserEngineOptions, 'registrars'>> {
  /** Hosts of the configured registrars; none where announces are to be heard. */
  readonly registrars: readonly string[];
}

export type UserSessionOptions = Partial<
  Omit<SessionEngineOptions, 'host' | 'poolHandle' | 'selector' | 'connectElement'>
>;

/** A pool user: the shipped engine and the shipped session code, with {@link NumberedRequests} as applications. */
export class UserProcess extends WorldProcess {
  readonly kind = 'user';
  readonly options: UserProcessOptions;
  readonly engine: PoolUserEngine;
  /** All that it opened, in order. */
  readonly sessions: NumberedRequests[] = [];
  readonly #opened: { readonly pool: string; readonly options: UserSessionOptions }[] = [];

  constructor(world: PoolWorld, name: string, options: UserProcessOptions) {
    super(world, name, options);
    this.options = options;
    const end = this.asapEnd;
    const connectRegistrar = tappedConnector(this.asapTap, world.asap.connector(end));
    this.engine = new PoolUserEngine(
      Object.assign(this.host, { connectRegistrar, lookUp: this.lookUp }),
      {
        ...options,
        registrars: this.places(options.registrars, asapPort, options),
      },
      (event) => this.emit(event),
    );
    if (options.hearsAnnounces !== false) this.#hearAnnounces(end);
    this.engine.start();
  }

  /** The pool of one of its sessions. */
  poolOf(session: number): string {
    return this.#opened[session - 1]?.pool ?? '';
  }

  /** What one of its sessions was opened with. */
  optionsOf(session: number): UserSessionOptions {
    return this.#opened[session - 1]?.options ?? {};
  }

  openSession(pool: string, options: UserSessionOptions = {}): NumberedRequests<SessionEngine> {
    // The application repeats its open requests itself.
    return this.#open(
      pool,
      { resend: false, ...options },
      (settings, application) => new SessionEngine(settings, application),
    );
  }

  /** @param saved the session that it resumes */
  openCommitSession(pool: string, options: UserSessionOptions, saved?: SavedSession): NumberedRequests {
    return this.#open(
      pool,
      options,
      (settings, application) => new CommitSessionEngine({ ...settings, saved }, application),
    );
  }

  /** A session for an application of another kind, which opens it. @param onConnection is called for each attempt to connect to an element */
  newSession(
    pool: string,
    options: UserSessionOptions,
    application: SessionHandler,
    onConnection: (association: Association) => void = () => undefined,
  ): SessionEngine {
    return new SessionEngine(this.#settings(pool, options, onConnection), application);
  }

  /** Opens associations to elements, for a client of another protocol. The world's observers see what is sent on them. */
  newConnector(): ElementConnector {
    const port = this.world.sessions.port(this.node);
    return (remote, handler) => this.tapped(port.connect(remote, handler));
  }

  #open<Engine extends AnySessionEngine>(
    pool: string,
    options: UserSessionOptions,
    newEngine: (settings: SessionEngineOptions, application: SessionHandler) => Engine,
  ): NumberedRequests<Engine> {
    const number = this.sessions.length + 1;
    const lineage = `${this.name}/${this.incarnation}/${number}`;
    const application = new NumberedRequests<Engine>(number, lineage, (event) => this.emit(event));
    const settings = this.#settings(pool, options, (association) =>
      application.connectionOpened(association),
    );
    const session = newEngine(settings, application);
    this.sessions.push(application);
    this.#opened.push({ pool, options });
    application.start(session);
    return application;
  }

  #settings(
    pool: string,
    options: UserSessionOptions,
    onConnection: (association: Association) => void,
  ): SessionEngineOptions {
    const connect = this.newConnector();
    const connectElement: ElementConnector = (remote, handler) => {
      const association = connect(remote, handler);
      onConnection(association);
      return association;
    };
    return {
      ...options,
      host: this.host,
      poolHandle: poolHandle(pool),
      selector: this.engine,
      connectElement,
    };
  }

  #hearAnnounces(end: WiringEnd<AsapMessage>): void {
    this.world.asap.join(end, (message, address) => {
      if (message.type !== 'server-announce') return;
      this.engine.serverAnnounced(message, { ...this.transport(asapPort), addresses: [address] });
    });
  }
}
