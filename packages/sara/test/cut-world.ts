// Two dispatchers with one call, while links between them, the phones and the server are cut. The engines are real. The virtual IP,
// the neighbours' ARP entries and the probes are a model, which system/cuts.slow.test.ts compares with real hosts.
import type { Association } from '@rserpool/pool-engine';
import { VirtualClock, VirtualNetwork, VirtualTransport } from '@rserpool/virtual-network';
import type { VirtualNode } from '@rserpool/virtual-network';
import { ServerHealth, probeIntervalMs } from '../src/availability/server-health.ts';
import { PartnerLink } from '../src/recovery/partner-link.ts';
import { Partnership } from '../src/recovery/partnership.ts';
import { callKey } from '../src/sessions/call.ts';
import { Dispatcher } from '../src/sessions/sip/dispatcher.ts';
import { MediaTimeout } from '../src/sessions/sip/media-timeout.ts';
import { ear, one, Scene, voice } from './scene.ts';
import { own } from './signalling.ts';
import { noEvents, testHost } from './test-host.ts';
import { addresses, at } from './virtual-pair.ts';

const linkStates = ['up', 'silent', 'no carrier'] as const;
const neighbours = ['phones', 'server'] as const;
type Neighbour = (typeof neighbours)[number];
type Links = Readonly<Record<Neighbour, (typeof linkStates)[number]>>;

export interface Cut {
  readonly plane: 'proxy' | 'kernel' | 'direct';
  /** 'dropped' and 'reset' cut only the connection. To the engines, keys that differ are the same. 'firewalled' passes only beacons. */
  readonly between: 'up' | 'dropped' | 'reset' | 'firewalled' | 'isolated';
  readonly active: Links;
  readonly standby: Links;
  /** What happens after the link between the dispatchers has been cut for a while. */
  readonly later: 'nothing' | 'the standby restarts' | 'the other links are cut';
}

const allUp: Links = { phones: 'up', server: 'up' };
const mediaIntervalMs = 50;
const renewalMs = 500;
const timeouts = { mediaTimeoutMs: 8_000, deadAfterMs: 10_000, silentCallMs: 15_000 };
/** Longer than all timeouts, with the interval of the sweep. */
const holdMs = 30_000;

export function* allCuts(): Generator<Cut> {
  const links = linkStates.flatMap((phones) => linkStates.map((server) => ({ phones, server })));
  const ends = links.flatMap((active) => links.map((standby) => ({ active, standby })));
  for (const plane of ['proxy', 'kernel', 'direct'] as const)
    for (const between of ['up', 'dropped', 'reset', 'firewalled', 'isolated'] as const)
      for (const later of ['nothing', 'the standby restarts', 'the other links are cut'] as const)
        yield* ends.map((each) => ({ plane, between, later, ...each }));
}

/** Cuts, waits, and heals. @returns the invariants that were violated */
export async function runCut(cut: Cut, seed: number): Promise<readonly string[]> {
  const world = new CutWorld(cut.plane, seed);
  const violations: string[] = [];
  await world.start();
  world.cutBetween(cut.between);
  if (cut.later === 'the other links are cut') await world.runFor(holdMs / 2);
  world.links = [cut.active, cut.standby];
  if (cut.later === 'the standby restarts') {
    await world.runFor(holdMs / 2);
    if (!works(cut.active) && world.hosts[1].serves) return []; // it is no standby any longer
    world.restartStandby();
  }
  await world.runFor(holdMs);

  const mustServe = works(cut.active) || (works(cut.standby) && isRevealed(cut));
  if (mustServe && !(await world.hasAudio())) violations.push('no audio during the cut');
  const hasBeacons = world.canBroadcast && works(cut.active);
  const mayBothServe = !world.canProbe && !hasBeacons && cut.between !== 'up';
  if (!mayBothServe && world.serving.length > 1) violations.push('both serve during the cut');

  world.heal();
  await world.runFor(4_000);
  const [winner, ...others] = world.serving;
  if (winner === undefined || others.length > 0) violations.push('not exactly one serves afterwards');
  if (neighbours.some((each) => world.arp[each] !== winner?.index))
    violations.push('a neighbour is wrong afterwards');
  if (winner?.partnership.isStandbyReady !== true) violations.push('no standby afterwards');
  if (works(cut.active) && winner?.index !== 0) violations.push('the active one has lost its role');
  if (mustServe && world.hasCallEnded) violations.push('the call has ended');
  if (mustServe && !(await world.hasAudio())) violations.push('no audio afterwards');
  return violations;
}

function works({ phones, server }: Links): boolean {
  return phones === 'up' && server === 'up';
}

/** Whether the standby can learn that the active dispatcher fails. docs/tools/sara.md names the two cases in which it cannot. */
function isRevealed({ plane, active, between, later }: Cut): boolean {
  if (between === 'isolated') return later !== 'the other links are cut';
  // A dispatcher that sees media sends no beacon unless some comes after the cut.
  if (between === 'firewalled' && plane !== 'direct' && later !== 'the other links are cut') return true;
  return active.phones === 'no carrier' || active.server !== 'up';
}

export class CutWorld {
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly transport = new VirtualTransport();
  readonly plane: Cut['plane'];
  readonly hosts: [DispatcherHost, DispatcherHost];
  /** The host to which each neighbour sends. Entries never expire. */
  readonly arp: Record<Neighbour, 0 | 1> = { phones: 0, server: 0 };
  links: readonly [Links, Links] = [allUp, allUp];
  isTalking = true;
  hasCallEnded = false;
  #between: Cut['between'] = 'up';
  #lostPackets = 0;

  constructor(plane: Cut['plane'], seed: number) {
    this.plane = plane;
    this.clock = new VirtualClock(seed);
    this.network = new VirtualNetwork(this.clock, { failureDetectionMs: 700, connectTimeoutMs: 500 });
    this.hosts = [new DispatcherHost(this, 0), new DispatcherHost(this, 1)];
  }

  get serving(): readonly DispatcherHost[] {
    return this.hosts.filter(({ serves }) => serves);
  }

  /** Probes go through the interfaces for phones. */
  get canProbe(): boolean {
    return this.#between !== 'firewalled' && this.canBroadcast;
  }

  get canBroadcast(): boolean {
    return this.#between !== 'isolated' && this.links.every(({ phones }) => phones !== 'no carrier');
  }

  async start(): Promise<void> {
    await this.runFor(1_000);
    const scene = new Scene();
    scene.call();
    for (const call of scene.dispatcher.calls.live()) this.hosts[0].dispatcher.calls.put(call);
    this.#talk();
    await this.runFor(this.clock.randomStream('cut').nextBetween(5_000, 10_000));
  }

  async runFor(durationMs: number): Promise<void> {
    await Promise.resolve(); // `listen` has resolved
    this.clock.runFor(durationMs);
  }

  cutBetween(how: Cut['between']): void {
    this.#between = how;
    if (how !== 'up') this.network.cut(...addresses);
    if (how === 'reset') for (const host of this.hosts) host.resetConnections();
  }

  restartStandby(): void {
    this.network.kill(addresses[1]);
    this.hosts[1] = new DispatcherHost(this, 1);
  }

  /** At the last moment, the neighbours ask for the address, and learn the second of two holders. */
  heal(): void {
    if (this.serving.length === 2) this.hosts[1].announce();
    this.links = [allUp, allUp];
    this.#between = 'up';
    this.network.heal(...addresses);
  }

  /** Whether no packet is lost for two seconds. */
  async hasAudio(): Promise<boolean> {
    this.#lostPackets = 0;
    await this.runFor(2_000);
    return this.#lostPackets === 0;
  }

  #talk(): void {
    if (!this.isTalking) return;
    for (const sender of this.plane === 'direct' ? (['phones'] as const) : neighbours)
      if (!this.hosts[this.arp[sender]].relays(sender)) this.#lostPackets++;
    this.clock.setTimer(mediaIntervalMs, () => this.#talk());
  }
}

class DispatcherHost {
  readonly index: 0 | 1;
  readonly dispatcher: Dispatcher;
  readonly partnership: Partnership;
  readonly #world: CutWorld;
  readonly #node: VirtualNode;
  readonly #health = new ServerHealth(timeouts);
  readonly #associations: Association[] = [];
  readonly #blindMs: number;
  readonly #sampledAtMs = { phones: -Infinity, server: -Infinity };
  #returnedAtMs = 0;
  #announcementsLeft = 0;
  #replaceableChecks = 0;
  #obstacle: string | undefined;

  constructor(world: CutWorld, index: 0 | 1) {
    this.#world = world;
    this.index = index;
    this.#node = world.network.node(addresses[index]);
    this.#blindMs = world.plane === 'kernel' ? 5_000 : 0;
    this.dispatcher = this.#newDispatcher();
    const { host, calls } = this.dispatcher;
    const media = { packets: () => calls.clientPackets, blindMs: this.#blindMs };
    this.partnership = new Partnership(host, { id: 1 + index }, calls, {
      address: {
        clientMedia: world.plane === 'direct' ? undefined : media,
        probe: () => host.setTimer(1, () => this.#probeAddress()),
        announce: () => this.announce(),
        sendBeacon: () => host.setTimer(1, () => this.#sendBeacon()),
      },
      onActive: () => {
        this.dispatcher.onActive();
        this.#returnedAtMs = host.nowMs();
        this.#announcementsLeft = 9;
        this.announce();
      },
      onStandby: () => undefined,
      send: (message) => link.send(message),
    });
    const port = world.transport.port(this.#node);
    const connect: typeof port.connect = (...args) => this.#keep(port.connect(...args));
    const link = new PartnerLink(host, { connect }, at(addresses[index === 0 ? 1 : 0]), this.partnership);
    void port.listen(at(addresses[index]), (association) => link.accept(this.#keep(association)));
    this.#repeat(probeIntervalMs, () => this.#probeServer());
    this.#repeat(renewalMs, () => this.#renewAddress());
  }

  get serves(): boolean {
    return this.#node.alive && !this.#node.holding && this.partnership.isActive();
  }

  announce(): void {
    for (const each of neighbours) if (this.#links[each] === 'up') this.#world.arp[each] = this.index;
  }

  resetConnections(): void {
    for (const association of this.#associations.splice(0)) association.abort();
  }

  /** A neighbour sends a packet of the call. @returns whether it reaches the other neighbour */
  relays(sender: Neighbour): boolean {
    const { calls, host } = this.dispatcher;
    const port = calls.live()[0]?.streams[0]?.port;
    if (!this.serves || this.#links[sender] !== 'up' || port === undefined) return false;
    if (host.nowMs() - this.#sampledAtMs[sender] >= this.#blindMs) {
      this.#sampledAtMs[sender] = host.nowMs();
      if (sender === 'phones') calls.route(port, ear);
      else calls.route(port + 2, voice);
    }
    return works(this.#links);
  }

  get #links(): Links {
    return this.#world.links[this.index];
  }

  #newDispatcher(): Dispatcher {
    const host = testHost(this.#node.host(), {
      isActive: () => this.partnership.isActive(),
      addressState: () => this.partnership.addressState,
    });
    const isRelay = this.#world.plane !== 'direct';
    const dispatcher = new Dispatcher(
      host,
      { address: own, ...(isRelay && timeouts) },
      {
        ...noEvents,
        onCall: (call) => {
          this.partnership.replication.onCall(call);
          if (isRelay) timeout.onCall(call);
        },
        onCallGone: (call) => this.partnership.replication.onCallGone(callKey(call)),
        onCallEnded: () => (this.#world.hasCallEnded = true),
      },
    );
    const timeout: MediaTimeout = new MediaTimeout(dispatcher, timeouts.mediaTimeoutMs, this.#blindMs);
    return dispatcher;
  }

  #probeAddress(): void {
    const other = this.#world.hosts[this.index === 0 ? 1 : 0];
    if (this.#world.canProbe && other.serves && other.partnership.onProbe())
      this.partnership.onProbeResult('served');
  }

  #sendBeacon(): void {
    const other = this.#world.hosts[this.index === 0 ? 1 : 0];
    if (this.#world.canBroadcast && other.#node.alive && !other.#node.holding) other.partnership.onBeacon();
  }

  #probeServer(): void {
    const { partnership } = this;
    const { elementId } = one;
    const { arp, clock, plane } = this.#world;
    this.#health.onAsked();
    if (this.#links.server === 'up') {
      this.#health.onAnswer(false);
      if (arp.server === this.index) this.#returnedAtMs = clock.nowMs;
      const asksFromAddress = this.serves && plane !== 'direct';
      partnership.onAnswer(asksFromAddress ? clock.nowMs - this.#returnedAtMs < 2_000 : undefined);
    }
    if (this.serves && this.#health.health === 'dead' && !partnership.mayReach(elementId))
      this.dispatcher.onServerLost(elementId);
    if (this.#health.isReached) partnership.onServers([one], [elementId], []);
    else partnership.onServers([one], [], [elementId]);
  }

  #renewAddress(): void {
    const lacksCarrier = Object.values(this.#links).includes('no carrier');
    if (lacksCarrier) this.#announcementsLeft = 10;
    else if (this.serves && this.#announcementsLeft-- > 0) this.announce();
    this.#replaceableChecks =
      lacksCarrier && this.partnership.mayBeReplaced ? this.#replaceableChecks + 1 : 0;
    const yields = lacksCarrier && (!this.serves || this.#replaceableChecks > 2);
    const obstacle = yields ? 'no carrier' : undefined;
    if (obstacle !== this.#obstacle) this.partnership.onObstacle(obstacle);
    this.#obstacle = obstacle;
  }

  #repeat(intervalMs: number, action: () => void): void {
    const { host } = this.dispatcher;
    const run = (): void => {
      action();
      host.setTimer(intervalMs, run);
    };
    host.setTimer(host.randomUint32() % intervalMs, run);
  }

  #keep(association: Association): Association {
    this.#associations.push(association);
    return association;
  }
}
