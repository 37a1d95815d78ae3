import { CookieHistory, PoolElementEngine, plainCookies } from '@rserpool/pool-engine';
import type {
  Association,
  AssociationHandler,
  CookieSeal,
  PoolElementEngineOptions,
} from '@rserpool/pool-engine';
import { poolHandle } from '@rserpool/wire';
import type { AsapMessage } from '@rserpool/wire';
import type { Policy } from '@rserpool/wire';
import { CountingService } from './counting-service.ts';
import type { CountingServiceOptions, ServiceContext } from './counting-service.ts';
import type { PoolWorld } from './pool-world.ts';
import { asapPort } from './registrar-process.ts';
import { tappedAcceptor, tappedConnector } from './tapped-channel.ts';
import type { WiringEnd } from './wiring.ts';
import { WorldProcess } from './world-process.ts';
import type { ProcessOptions } from './world-process.ts';

const servicePort = 7000;
export const ownAsapPort = 7001;

/** Sessions at which a policy with a load sees this element as full. */
const fullLoadSessions = 16;

export interface ElementProcessOptions
  extends
    ProcessOptions,
    CountingServiceOptions,
    Partial<Omit<PoolElementEngineOptions, 'poolHandle' | 'registrars' | 'userTransport' | 'asapTransport'>> {
  readonly pool: string;
  /** Hosts of the configured registrars; none where announces are to be heard. */
  readonly registrars: readonly string[];
  /** The addresses that it registers. Default: those of its host. */
  readonly serviceAddresses?: readonly string[];
  /** Default: {@link plainCookies}. */
  readonly seal?: CookieSeal;
  /** Default: a {@link CountingService}. */
  readonly service?: (context: ServiceContext) => ElementService;
}

/** What an element does for its users. */
export interface ElementService {
  readonly sessionCount: number;
  accept(association: Association): AssociationHandler;
  /** Moves every session to another element, for draining. */
  handOverAll(): void;
}

/** A pool element: the shipped engine and the shipped session code, with a service. */
export class ElementProcess extends WorldProcess {
  readonly kind = 'element';
  readonly options: ElementProcessOptions;
  readonly engine: PoolElementEngine;
  readonly service: ElementService;

  constructor(world: PoolWorld, name: string, options: ElementProcessOptions) {
    super(world, name, options);
    this.options = options;
    const end = this.asapEnd;
    const serve = this.endpoint(servicePort, 'data-control');
    const connectRegistrar = tappedConnector(
      this.asapTap,
      world.asap.connector(end, this.endpoint(ownAsapPort)),
    );
    this.engine = new PoolElementEngine(
      Object.assign(this.host, { connectRegistrar, lookUp: this.lookUp }),
      {
        policy: { name: 'round-robin' },
        ...options,
        poolHandle: poolHandle(options.pool),
        registrars: this.places(options.registrars, asapPort, options),
        userTransport: { ...serve, addresses: options.serviceAddresses ?? serve.addresses },
        asapTransport: this.endpoint(ownAsapPort),
      },
      (event) => this.emit(event),
    );
    this.service = this.#newService();
    world.asap.listen(end, this.endpoint(ownAsapPort), tappedAcceptor(this.asapTap, this.engine.acceptAsap));
    if (options.hearsAnnounces !== false) this.#hearAnnounces(end);
    void world.sessions
      .port(this.node)
      .listen(serve, (association) => this.service.accept(this.tapped(association)));
    this.engine.start();
  }

  get elementId(): number {
    return this.engine.state.elementId;
  }

  /** Leaves the pool, moving its sessions to other elements. */
  drain(): void {
    this.engine.drain();
    this.service.handOverAll();
  }

  #hearAnnounces(end: WiringEnd<AsapMessage>): void {
    this.world.asap.join(end, (message, address) => {
      if (message.type !== 'server-announce') return;
      this.engine.serverAnnounced(message, { ...this.transport(asapPort), addresses: [address] });
    });
  }

  #newService(): ElementService {
    const { seal = plainCookies, service = (context: ServiceContext) => new CountingService(context) } =
      this.options;
    return service({
      serviceTimeMs: { min: 0, max: 20 },
      rejectProbability: 0,
      handOverProbability: 0,
      answers: {},
      stateBytes: 0,
      businessCard: [],
      ...this.options,
      host: this.host,
      random: this.world.clock.randomStream(`service ${this.name}`),
      poolHandle: poolHandle(this.options.pool),
      seal,
      history: seal === plainCookies ? undefined : new CookieHistory(),
      emit: (event) => this.emit(event),
      accepts: () => this.engine.acceptsSessions,
      onSessions: (count) => this.#updateLoad(count),
    });
  }

  #updateLoad(sessions: number): void {
    const { policy } = this.engine.state;
    if (!('load' in policy) || !this.engine.acceptsSessions) return;
    const load = Math.round(Math.min(1, sessions / fullLoadSessions) * 0xffffffff);
    this.engine.updatePolicy({ ...policy, load } satisfies Policy);
  }
}
