import { freePorts } from '@rserpool/testkit';
import { DemoSecrets } from './secrets.ts';
import { Component } from './component.ts';
import type { ComponentOptions } from './component.ts';
import type { Port, Role, ScheduledFault } from './fault-schedule.ts';
import type { FaultProxy } from './network-fault.ts';
import { TcpFaultProxy } from './tcp-fault-proxy.ts';
import { openUdpFaultProxy } from './udp-fault-proxy.ts';

export const transports = ['sctp-udp', 'tcp', 'tls'] as const;
export type Transport = (typeof transports)[number];

export interface PoolOptions {
  readonly transport: Transport;
  readonly seed: number;
  readonly registrars: number;
  readonly elements: number;
  readonly users: number;
  /** Between two pings of a user. */
  readonly intervalMs: number;
  readonly onProblem: (text: string) => void;
  readonly onEvent: ComponentOptions['onEvent'];
}

/** Shorter than the defaults, so that a hundred faults and their recoveries fit into ten minutes. */
const registrarTimers = {
  heartbeatCycleMs: 1_000,
  maxTimeLastHeardMs: 2_500,
  maxTimeNoResponseMs: 1_500,
  initializationLimitMs: 3_000,
  takeoverRetryMs: 1_000,
  takeoverWatchMs: 4_000,
  keepAliveIntervalMs: 2_000,
  keepAliveTimeoutMs: 2_500,
  lostElementGraceMs: 1_500,
  reconnectMinMs: 200,
  reconnectMaxMs: 1_000,
  listExchangeMs: 5_000,
};

/** A silent peer is lost after 2 to 3 s. */
const timing = { heartbeatIntervalMs: 500, heartbeatTimeoutMs: 2_000, connectTimeoutMs: 2_000 };

/** Identifiers of a role: 0xa0001 and 0xa0002 are the first two lives of registrar 0. */
const identities = { registrar: 0xa0001, element: 0xe0001, user: 0 } as const;
const identitiesOfOne = 0x1000;

/** Runs the shipped commands on the loopback interface. Registrars and elements can be reached only through their proxies. */
export class EndurancePool {
  readonly #options: PoolOptions;
  readonly #components: Component[] = [];
  readonly #secrets = new DemoSecrets();
  /** Ports of the registrars' proxies. */
  readonly #registrarPorts: Record<'asap' | 'enrp', number[]> = { asap: [], enrp: [] };

  constructor(options: PoolOptions) {
    this.#options = options;
  }

  of(role: Role): readonly Component[] {
    return this.#components.filter((component) => component.role === role);
  }

  componentOf({ role, index }: Pick<ScheduledFault, 'role' | 'index'>): Component {
    const component = this.of(role)[index];
    if (component === undefined) throw new RangeError(`endurance: there is no ${role} ${index}`);
    return component;
  }

  /** Starts registrars first, and users last. @throws Error if a process does not start */
  async start(): Promise<void> {
    const { registrars, elements, users } = this.#options;
    const ports = [...(await freePorts(2 * registrars + elements))];
    const next = (): number => ports.pop() ?? 0;
    for (let index = 0; index < registrars; index++) await this.#addRegistrar(index, next(), next());
    for (let index = 0; index < elements; index++) await this.#addElement(index, next());
    for (let index = 0; index < users; index++) this.#addUser(index);
    for (const role of ['registrar', 'element', 'user'] as const)
      await Promise.all(this.of(role).map((component) => component.start()));
  }

  /** Kills all processes, and removes the keys. */
  kill(): void {
    for (const component of this.#components) component.kill();
    this.#secrets.remove();
  }

  async closeProxies(): Promise<void> {
    for (const component of this.#components) await component.closeProxies();
  }

  async #addRegistrar(index: number, asapPort: number, freePort: number): Promise<void> {
    // All SCTP endpoints of a process share one UDP port.
    const enrpPort = this.#options.transport === 'sctp-udp' ? asapPort : freePort;
    const asap = await this.#openProxy(asapPort);
    const enrp = await this.#openProxy(enrpPort);
    this.#registrarPorts.asap.push(asap.port);
    this.#registrarPorts.enrp.push(enrp.port);
    const proxies = new Map([
      ['asap', asap],
      ['enrp', enrp],
    ] as const);
    this.#add('registrar', index, proxies, (identity) => [
      ...['registrar', '--id', String(identity), '--http', '127.0.0.1:0'],
      ...this.#listen('--asap', '--advertise-asap', asapPort, asap),
      ...this.#listen('--enrp', '--advertise-enrp', enrpPort, enrp),
      ...this.#registrarPorts.enrp
        .filter((port) => port !== enrp.port)
        .flatMap((port) => this.#at('--peer', port)),
      ...assignments('--timer', registrarTimers),
    ]);
  }

  async #addElement(index: number, port: number): Promise<void> {
    const proxy = await this.#openProxy(port);
    this.#add('element', index, new Map([['users', proxy]]), (identity) => [
      ...['serve', 'ping-pong', '--id', String(identity), '--policy', 'least-used', '--max-sessions', '10'],
      ...this.#listen('--listen', '--advertise', port, proxy),
      // With a worker, registrars reach the element at a second UDP port, without the proxy. With TCP they always do.
      ...(this.#options.transport === 'sctp-udp' ? ['--asap-worker'] : []),
      ...this.#registrars(),
      ...this.#secrets.cookieOptions,
    ]);
  }

  #addUser(index: number): void {
    this.#add('user', index, new Map(), () => [
      ...['ping', '--interval', String(this.#options.intervalMs), '--silence', '2500', '--wait', '30000'],
      ...this.#registrars(),
    ]);
  }

  #add(
    role: Role,
    index: number,
    proxies: ReadonlyMap<Port, FaultProxy>,
    ownOptions: (identity: number) => readonly string[],
  ): void {
    const { transport, onProblem, onEvent } = this.#options;
    const identity = identities[role] + index * identitiesOfOne;
    const commandLine = (current: number): readonly string[] => [
      ...ownOptions(current),
      ...['--transport', transport, ...assignments('--timing', timing)],
      ...(transport === 'tls' ? this.#secrets.tlsOptions : []),
    ];
    this.#components.push(new Component({ role, index, identity, proxies, commandLine, onProblem, onEvent }));
  }

  #openProxy(port: number): Promise<FaultProxy> {
    const { transport, seed } = this.#options;
    return transport === 'sctp-udp' ? openUdpFaultProxy(port, seed + port) : TcpFaultProxy.open(port);
  }

  /** Listens on one port, and advertises the port of the proxy. With SCTP in UDP that is the SCTP port, which the proxy does not change. */
  #listen(option: string, advertise: string, port: number, proxy: FaultProxy): readonly string[] {
    if (this.#options.transport === 'sctp-udp') return [option, `127.0.0.1:${proxy.port}?udp=${port}`];
    return [option, `127.0.0.1:${port}`, advertise, `127.0.0.1:${proxy.port}`];
  }

  #registrars(): readonly string[] {
    return this.#registrarPorts.asap.flatMap((port) => this.#at('--registrar', port));
  }

  #at(option: string, port: number): readonly string[] {
    return [option, `127.0.0.1:${port}${this.#options.transport === 'sctp-udp' ? `?udp=${port}` : ''}`];
  }
}

function assignments(option: string, values: Readonly<Record<string, number>>): readonly string[] {
  return Object.entries(values).flatMap(([name, value]) => [option, `${name}=${value}`]);
}
