import { EventEmitter } from 'node:events';
import {
  asapCodec,
  defaultRegistrarLimits,
  defaultTimers,
  enrpCodec,
  policyDefinitions,
  PolicyRegistry,
  RegistrarEngine,
} from '@rserpool/pool-engine';
import type {
  Endpoint,
  Place,
  PolicyDefinition,
  RegistrarEvent,
  RegistrarEngineOptions,
} from '@rserpool/pool-engine';
import { AsyncContext, setImmediate } from '@rserpool/runtime';
import type { AsapMessage, EnrpMessage } from '@rserpool/wire';
import type { AnnounceOptions } from '../network/announcements.ts';
import {
  addressList,
  addressOrList,
  checkOptions,
  flag,
  identifier,
  listOf,
  number,
  numbersLike,
  optionSet,
  pick,
  text,
  wrongConstructor,
} from '../options/check-options.ts';
import type { Checks, Given, OrUndefined } from '../options/check-options.ts';
import { announce, networkChecks } from '../options/client-options.ts';
import { registrarVariables, withEnvironment } from '../options/environment.ts';
import type { HttpServer } from '../http/http-server.ts';
import { openProbes } from '../http/probe-endpoint.ts';
import { probesCheck } from '../http/probe-options.ts';
import type { ProbeOptions } from '../http/probe-options.ts';
import { registrarProbes } from '../http/registrar-probes.ts';
import { Network, randomIdentifier } from '../network/network.ts';
import type { NetworkOptions } from '../network/network.ts';
import { checkCertificateForPeers } from './peer-certificate.ts';
import { announcedAddresses, RegistrarMulticast } from './registrar-multicast.ts';
import { openService } from './registrar-service.ts';
import type { AddressTexts, RegistrarService, ServiceAddresses } from './registrar-service.ts';
import { registeredServers, registrarState } from './registrar-state.ts';
import type { RegisteredServer, RegistrarState } from './registrar-state.ts';
import type { Security } from '../security/security.ts';
import { invalidityText } from '../security/validity.ts';
import { udpPortOf } from '../network/transports.ts';
import { policiesCheck } from '../policies/policy-module.ts';

/** Options of a registrar; all are optional. */
export interface RegistrarOptions
  extends
    OrUndefined<NetworkOptions>,
    ProbeOptions,
    OrUndefined<
      Partial<
        Pick<
          RegistrarEngineOptions,
          | 'timers'
          | 'limits'
          | 'checkAddresses'
          | 'defaultResolutionItems'
          | 'distanceStepMs'
          | 'takeoverSuggestions'
        >
      >
    > {
  /**
   * The registrar's identifier, from 1 to 0xffffffff and unique among the registrars. Default: a random number (RFC 5353 section 3.2.1).
   */
  readonly registrarId?: number | undefined;
  /**
   * The address at which the registrar accepts servers and clients, which speak the protocol ASAP to it. With the default transport, an
   * address without a scheme accepts both TCP and SCTP. Port 0 picks a free port. Default: 127.0.0.1:3863, or port 3864 with TLS.
   */
  readonly asap?: AddressTexts | undefined;
  /**
   * The address at which the registrar accepts other registrars and operators, which speak the protocol ENRP to it. It has the same
   * forms as `asap`. Default: 127.0.0.1:9901, or port 9902 with TLS.
   */
  readonly enrp?: AddressTexts | undefined;
  /**
   * Behind port forwarding: the addresses to tell others in place of `asap` and `enrp`. An address without a port gets the port at which
   * the registrar listens. Default: none.
   */
  readonly advertise?: ServiceAddresses | undefined;
  /**
   * The `enrp` addresses of other registrars, with which this registrar shares all pools. Host names are looked up again before each
   * attempt to connect. With the default transport, a peer that does not answer over TCP is tried over SCTP. Default: none.
   */
  readonly peers?: readonly string[] | undefined;
  /**
   * Announces this registrar to servers and clients by multicast, and finds other registrars in the same way; `{}` uses the standard
   * groups. `asap` and `enrp` then default to 0.0.0.0. Default: off, unless RSERPOOL_ANNOUNCE is `true`.
   */
  readonly announce?: AnnounceOptions | undefined;
  /**
   * The host names under which `/state` of the option `probes` answers, beside IP addresses and names without a dot. Other names are
   * refused, so that no web page can read the pools by DNS rebinding. Default: RSERPOOL_HTTP_NAME, or none.
   */
  readonly httpNames?: readonly string[] | undefined;
  /** The definitions of your own policies. All registrars need the same ones. Default: only the standard policies. */
  readonly policies?: readonly PolicyDefinition[] | undefined;
}

const serviceAddresses = { asap: addressOrList, enrp: addressOrList };

export const registrarChecks: Checks<RegistrarOptions> = {
  ...networkChecks,
  ...serviceAddresses,
  registrarId: identifier,
  advertise: optionSet<ServiceAddresses>(serviceAddresses),
  peers: addressList,
  probes: probesCheck,
  httpNames: listOf('host names', text),
  announce,
  policies: policiesCheck,
  timers: numbersLike(defaultTimers),
  limits: numbersLike(defaultRegistrarLimits),
  checkAddresses: flag,
  defaultResolutionItems: number(1),
  distanceStepMs: number(1, ' of milliseconds'),
  takeoverSuggestions: flag,
};

interface Parts {
  readonly network: Network;
  readonly asap: RegistrarService<AsapMessage>;
  readonly enrp: RegistrarService<EnrpMessage>;
  readonly peers: readonly Place[];
  readonly registrarId: number;
}

/** The events of a {@link Registrar}. */
export interface RegistrarEvents {
  /** An element was registered or removed, or a peer was found or lost, for example. */
  event: [event: RegistrarEvent];
}

/**
 * A service registry that runs inside your process. Servers register with it, and clients ask it for the servers of a pool. Create one
 * with {@link Registrar.start}.
 *
 * A registrar keeps the list of all pools (the handlespace) in memory, and replicates it to its peers with eventual consistency. It
 * monitors its servers, and takes over those of a peer that fails. Application messages do not pass through it. If another registrar
 * turns out to have the same identifier soon after the start, it emits an 'event' of the type `identifier-taken` and stops.
 */
export class Registrar extends EventEmitter<RegistrarEvents> {
  /** This registrar's identifier. */
  readonly id: number;
  /** The addresses for the option `registrars` of servers and clients, such as `tcp://10.0.0.1:3863`: one for each address of `asap`. */
  readonly asapAddresses: readonly string[];
  /** The first of `asapAddresses`. */
  readonly asapAddress: string;
  /** The addresses for the option `peers` of other registrars: one for each address of `enrp`. */
  readonly enrpAddresses: readonly string[];
  /** The first of `enrpAddresses`. */
  readonly enrpAddress: string;
  /** The protocol engine, for metrics and tests. @internal */
  readonly engine: RegistrarEngine;
  /** Get every event, for metrics. They are not listeners, since the application can remove those. @internal */
  readonly observers: ((event: RegistrarEvent) => void)[] = [];
  /** Certificates and access rules, for metrics. @internal */
  readonly security: Security;
  /** The async context in which the registrar was started, for its listeners. */
  readonly #context = AsyncContext.capture();
  readonly #endpoints: Endpoint[];
  readonly #multicast: RegistrarMulticast;
  #probes: HttpServer | undefined;

  private constructor(parts: Parts, options: Given<RegistrarOptions>) {
    // oxlint-disable-next-line typescript/no-unnecessary-condition -- JavaScript may call it
    if (!(parts?.network instanceof Network)) throw wrongConstructor('new Registrar', 'Registrar.start');
    super();
    const { network, asap, enrp, peers, registrarId } = parts;
    const { announce } = options;
    this.id = registrarId;
    this.asapAddress = asap.addresses[0];
    this.asapAddresses = asap.addresses;
    this.enrpAddress = enrp.addresses[0];
    this.enrpAddresses = enrp.addresses;
    this.#endpoints = [...asap.endpoints, ...enrp.endpoints];
    this.security = network.security;
    this.#multicast = new RegistrarMulticast({ asap: asap.transports, enrp: enrp.transports });
    const host = Object.assign(network.host, {
      connectAsap: network.connector(asapCodec),
      // RSPLIB believes only what a peer says about the port that its association comes from.
      connectEnrp: network.connector(enrpCodec(registrarId), enrp.endpoints),
      lookUp: network.lookUp,
      announceAsap: this.#multicast.announceAsap,
      announceEnrp: this.#multicast.announceEnrp,
    });
    const customPolicies = options.policies ?? [];
    this.engine = new RegistrarEngine(host, {
      registrarId,
      isIdentifierDrawn: options.registrarId === undefined,
      asapTransports: asap.transports,
      enrpTransports: enrp.transports,
      peers,
      triesPeersOverSctp:
        network.acceptsBoth && enrp.endpoints.some(({ local }) => local.protocol === 'sctp'),
      multicast: announce !== undefined,
      policies: new PolicyRegistry([...policyDefinitions, ...customPolicies]),
      onEvent: (event) => {
        for (const observe of this.observers) observe(event);
        this.#context.run(() => this.emit('event', event));
        if (event.type === 'identifier-taken' && event.leaving) void this.stop();
      },
      ...pick(options, [
        'scope',
        'timers',
        'limits',
        'checkAddresses',
        'defaultResolutionItems',
        'distanceStepMs',
        'takeoverSuggestions',
      ]),
    });
  }

  /**
   * Starts a registrar, and resolves when it listens on all its addresses. It connects to its peers in the background;
   * {@link whyNotReady} is undefined once it can answer clients.
   *
   * By default it listens on loopback only. For any other address, and for `announce`, it needs authenticated peers, as with
   * `credential`, or the option `insecure`.
   * @throws `RSerPoolError` with the code `listen-failed` if an address cannot be bound; `invalid-argument` for an invalid option,
   * or if it would be open to the network; `transport-unavailable` if this machine lacks the transport.
   * @example
   * ```ts
   * import { PoolUser, Registrar } from 'rserpool';
   *
   * const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' }); // free ports
   * const client = new PoolUser({ registrars: [registrar.asapAddress] });
   *
   * await client.close();
   * await registrar.stop();
   * ```
   */
  static async start(given: RegistrarOptions = {}): Promise<Registrar> {
    const checked = withEnvironment(
      checkOptions('Registrar.start', given, registrarChecks),
      registrarVariables,
    );
    const options = { ...checked, ...(checked.announce && announcedAddresses(checked, checked.announce)) };
    const limits = { ...defaultRegistrarLimits, ...options.limits };
    const { asapChannels, maxBufferedBytes, maxUnreadBytes } = limits;
    const unreadTimeoutMs = Math.max(limits.unreadTimeoutMs, 2 * (options.timing?.heartbeatTimeoutMs ?? 0));
    const network = await Network.open(options, {
      acceptBareAsap: true,
      queueHandshakes: true,
      // Leaves room for channels that the engine has yet to accept or refuse.
      limits: { maxAssociationsPerEndpoint: Math.ceil(1.25 * asapChannels) + 100, maxBufferedBytes },
      unread: { maxUnreadBytes, unreadTimeoutMs },
      ...udpPortOf({ asap: options.asap, enrp: options.enrp }),
    });
    network.logChoice('registrar');
    try {
      return await network.applicationLog.duringStart(() => Registrar.#startOn(network, options));
    } catch (thrown) {
      network.security.close();
      throw thrown;
    }
  }

  static async #startOn(network: Network, options: Given<RegistrarOptions>): Promise<Registrar> {
    const registrarId = options.registrarId ?? randomIdentifier(network.host);
    const peers = (options.peers ?? []).map((text) => network.place(text, 'peers', 'enrp'));
    const asap = await openService(network, 'asap', asapCodec, options);
    const enrp = await openService(network, 'enrp', enrpCodec(registrarId), options).catch(
      (thrown: unknown) => {
        for (const endpoint of asap.endpoints) endpoint.close();
        throw thrown;
      },
    );
    const registrar = new Registrar({ network, asap, enrp, peers, registrarId }, options);
    registrar.#followAccessFile();
    try {
      const expectsPeers = peers.length > 0 || options.announce !== undefined;
      if (expectsPeers && enrp.addresses.some((address) => address.startsWith('tls://')))
        checkCertificateForPeers(options, network.security.tls?.client);
      const probed = () => registrarProbes(registrar, options.httpNames);
      registrar.#probes = await openProbes(options, (...entry) => network.host.log(...entry), probed);
      asap.acceptor.serve(registrar.engine.acceptAsap);
      enrp.acceptor.serve(registrar.engine.acceptEnrp);
      if (options.announce !== undefined)
        await registrar.#multicast.join(options.announce, network, registrar.engine);
    } catch (thrown) {
      await registrar.stop();
      throw thrown;
    }
    registrar.engine.start();
    return registrar;
  }

  /** The address at which the option `probes` listens, for example `[::]:9090`. */
  get probesAddress(): string | undefined {
    return this.#probes?.address;
  }

  /** A snapshot of all pools, peers and counters, as plain data. Its cost grows with the number of servers. */
  get state(): RegistrarState {
    return registrarState(this.engine, this.whyNotReady === undefined);
  }

  /** The servers of all pools, each with its state and the reason for it. */
  get servers(): readonly RegisteredServer[] {
    return registeredServers(this.engine);
  }

  /** Why clients should not use this registrar at the moment; undefined if it is ready. */
  get whyNotReady(): string | undefined {
    const { phase, isReady } = this.engine;
    if (phase !== 'serving') return phase;
    return invalidityText(this.security.validity) ?? (isReady ? undefined : 'refused by its peers');
  }

  /** Stops the registrar at once. Its servers and clients notice that, and move to other registrars. */
  async stop(): Promise<void> {
    this.engine.stop();
    await new Promise((resolve) => setImmediate(resolve)); // lets the engine's last messages reach the socket
    for (const endpoint of this.#endpoints) endpoint.close();
    this.#multicast.close();
    this.security.close();
    await this.#probes?.close();
  }

  /** `await using` stops it. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #followAccessFile(): void {
    const { security } = this;
    const enforce = (): void => security.rules && this.engine.enforce(security.rules);
    enforce();
    security.on('change', enforce);
  }
}
