// Longer than most files, because the world and its dispatchers call each other, and its checks read both.
import type { Association } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import {
  CallbackEvent,
  VirtualClock,
  VirtualNetwork,
  VirtualTransport,
  WorldViolation,
} from '@rserpool/virtual-network';
import type { RandomStream, VirtualNode } from '@rserpool/virtual-network';
import { PartnerLink } from '../src/recovery/partner-link.ts';
import { Partnership } from '../src/recovery/partnership.ts';
import type { Address, SipAddress } from '../src/sessions/address.ts';
import { callKey } from '../src/sessions/call.ts';
import type { SipServer } from '../src/sessions/call.ts';
import type { DispatcherOptions } from '../src/sessions/protocol.ts';
import { Dispatcher } from '../src/sessions/sip/dispatcher.ts';
import { Flows } from '../src/sessions/sip/flows.ts';
import { VirtualCaller } from './virtual-caller.ts';
import { VirtualConnection } from './virtual-connection.ts';
import type { ConnectionEnd } from './virtual-connection.ts';
import { VirtualConversation } from './virtual-conversation.ts';
import { DeskPhone } from './virtual-desk-phone.ts';
import { OfficePhone } from './virtual-office.ts';
import { VirtualProbes } from './virtual-probes.ts';
import type { RoamingPhone } from './virtual-roaming-phone.ts';
import { VirtualServer, callsPerServer, shared } from './virtual-server.ts';
import { testHost } from './test-host.ts';

const dispatcherHosts = ['10.0.0.3', '10.0.0.4'] as const;
const probeIntervalMs = 200;
/** A server that is away for longer has not merely restarted. */
const deadAfterMs = 8_000;
/** Two dispatchers may both believe for this long that they serve. */
const twoServeMs = 150;

interface WorldSettings {
  readonly servers: number;
  readonly loss: number;
  readonly options?: Partial<DispatcherOptions>;
}

/** What takes datagrams at an address. */
export interface Receiver {
  readonly node: VirtualNode;
  onDatagram(data: Uint8Array, port: number, from: Address): void;
}

/**
 * People call all the time, while dispatchers and servers die, hang and come back.
 * @returns the world at its end
 * @throws WorldViolation
 */
export async function runCallWorld(seed: number, faults = 25): Promise<CallWorld> {
  const world = new CallWorld(seed, { servers: 3, loss: seed % 3 === 0 ? 0.05 : 0 });
  await world.runFor(1_500);
  const stopCalling = callAllTheTime(world);
  for (let fault = 0; fault < faults; fault++) {
    await world.runFor(world.random.nextBetween(500, 3_000));
    if (world.random.nextUint32() % 8 === 0) await failDuringCopy(world);
    else causeFault(world);
  }
  stopCalling();
  for (const dispatcher of world.dispatchers) {
    dispatcher.messagesUntilStop = Infinity;
    world.network.resume(dispatcher.node.address);
  }
  const isAnythingLeft = (): boolean =>
    world.dispatchers.some(
      ({ node, dispatcher, ports }) => node.alive && dispatcher.calls.size + ports.size > 0,
    );
  await world.runFor(80_000);
  // Desk phones that could not register are judged only after a server has come.
  if (world.isPoolEmpty) world.servers.push(world.newServer('10.0.1.99'));
  // By then, every phone and server has noticed what it misses. Only the dispatchers wait for longer.
  await world.runFor(30_000);
  for (let waitedMs = 0; waitedMs < 160_000 && isAnythingLeft(); waitedMs += 10_000)
    await world.runFor(10_000);
  if (isAnythingLeft()) world.violations.push('something is left of the calls');
  world.check();
  return world;
}

/** Callers, servers and two dispatchers with a shared address, on a network that loses, doubles and reorders datagrams. */
export class CallWorld {
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly transport = new VirtualTransport();
  readonly random: RandomStream;
  readonly violations: string[] = [];
  readonly dispatchers: [VirtualDispatcher, VirtualDispatcher];
  readonly servers: VirtualServer[];
  /** Of all times, by element identifier. */
  readonly allServers = new Map<number, VirtualServer>();
  readonly callers: VirtualCaller[] = [];
  readonly conversations = new Map<string, VirtualConversation>();
  readonly phones = new Map<string, OfficePhone>();
  /** Methods and status codes of the answers that servers have got from those. */
  readonly officeAnswers = new Set<string>();
  readonly deskPhones = new Map<string, DeskPhone>();
  /** What has happened to those. */
  readonly deskEvents = new Set<string>();
  readonly roamingPhones = new Map<string, RoamingPhone>();
  /** By Call-ID: the servers that an INVITE has killed. It kills each that it reaches. */
  readonly poison = new Map<string, VirtualServer[]>();
  /** Of both dispatchers. */
  readonly options: Partial<DispatcherOptions>;
  connectionCount = 0;
  /** The dispatcher that has the shared address. */
  serving: VirtualDispatcher | undefined;
  /** Names of the scripts that have run to their end. */
  readonly finishedScripts = new Set<string>();
  /** Callers and conversations that no dispatcher could have saved. */
  readonly excused = new Set<string>();
  /** A dispatcher has served without knowing all calls, so it may have given a server too many. */
  wasCopyCut = false;
  /** Calls that were. */
  answered = 0;
  readonly #receivers = new Map<string, Receiver>();
  #twoServeSinceMs = Infinity;

  constructor(seed: number, { servers, loss, options }: WorldSettings) {
    this.options = options ?? { silentCallMs: 30_000, callsPerServer };
    this.clock = new VirtualClock(seed);
    this.random = this.clock.randomStream('world');
    this.network = new VirtualNetwork(this.clock);
    this.network.setDefaultLink({ loss, duplication: loss, reordering: loss });
    // They are neighbours. What TCP sends again here takes a second, and would come too late for a takeover.
    this.network.setLink(...dispatcherHosts, { loss: 0 });
    this.servers = Array.from({ length: servers }, (_, index) => this.newServer(`10.0.1.${index + 1}`));
    this.dispatchers = [this.newDispatcher(0), this.newDispatcher(1)];
  }

  get isPoolEmpty(): boolean {
    return this.servers.every(({ node, isDraining }) => !node.alive || isDraining);
  }

  newServer(host: string): VirtualServer {
    const server = new VirtualServer(this, host, this.allServers.size + 1);
    this.allServers.set(server.elementId, server);
    return server;
  }

  newDispatcher(index: 0 | 1): VirtualDispatcher {
    return new VirtualDispatcher(this, index);
  }

  /** Somebody dials. */
  call(): VirtualCaller {
    const number = this.callers.length;
    const caller = new VirtualCaller(this, `10.1.${number >> 8}.${number & 255}`);
    this.callers.push(caller);
    return caller;
  }

  /** A phone does something else than a plain call. */
  converse(): void {
    const number = this.conversations.size;
    const conversation = new VirtualConversation(this, `198.18.${number >> 8}.${number & 255}`);
    this.conversations.set(conversation.id, conversation);
  }

  /** Phones on TCP are switched on. */
  openOffice(): void {
    for (const phone of OfficePhone.office(this, `198.19.0.${this.phones.size / 2}`))
      this.phones.set(phone.id, phone);
  }

  /** A phone with a lamp is switched on. */
  addDeskPhone(): void {
    const number = this.deskPhones.size;
    const phone = new DeskPhone(this, `198.19.1.${number}`, number % 3 === 0 ? 'UDP' : 'TCP');
    this.deskPhones.set(phone.id, phone);
  }

  /** How long a host has been without a server. */
  awayMs(host: string): number {
    return this.servers.find((server) => server.host === host)?.deadMs ?? 0;
  }

  violate(id: string, text: string): void {
    if (!this.excused.has(id)) this.violations.push(`${id}: ${text} at ${Math.round(this.clock.nowMs)} ms`);
  }

  /** Datagrams to this host go there from now on. */
  attach(host: string, receiver: Receiver): void {
    this.#receivers.set(host, receiver);
  }

  send(data: Uint8Array, from: Address, to: Address): void {
    const receiver = this.#receivers.get(to.host);
    if (receiver === undefined) return;
    const { lost, delayMs, duplicateDelayMs } = this.network
      .link(from.host, to.host)
      .direction(from.host)
      .fate(this.clock.nowMs, data.length);
    const arrive = (): void => receiver.onDatagram(data, to.port, from);
    for (const afterMs of lost ? [] : [delayMs, duplicateDelayMs])
      if (afterMs !== undefined)
        this.clock.schedule(new CallbackEvent(receiver.node, 'datagram', arrive), afterMs);
  }

  async runFor(durationMs: number): Promise<void> {
    await Promise.resolve(); // `listen` has resolved
    for (const endMs = this.clock.nowMs + durationMs; this.clock.nowMs < endMs;) {
      this.clock.runTo(Math.min(endMs, this.clock.nowMs + 20));
      const doBothServe = this.dispatchers.every(({ isActive }) => isActive);
      this.#twoServeSinceMs = doBothServe ? Math.min(this.#twoServeSinceMs, this.clock.nowMs) : Infinity;
      if (this.clock.nowMs - this.#twoServeSinceMs > twoServeMs)
        this.violations.push('two dispatchers serve');
      this.check();
    }
  }

  /** @throws WorldViolation */
  check(): void {
    const [first] = this.violations;
    if (first === undefined) return;
    const kind = first.replace(/^\w+-[\d.]+: /, '').replace(/ at \d+ ms$/, '');
    throw new WorldViolation(kind, first, { seed: this.clock.seed, nowMs: this.clock.nowMs });
  }
}

export class VirtualDispatcher implements Receiver, ConnectionEnd {
  readonly node: VirtualNode;
  readonly dispatcher: Dispatcher;
  readonly ports = new Set<number>();
  /** Its process is stopped before it sends another so many messages about calls, to whomever: that may happen between any two. */
  messagesUntilStop = Infinity;
  readonly #world: CallWorld;
  readonly #partnership: Partnership;
  /** With the partner. They end when it says nothing for half a second. */
  readonly #associations: Association[] = [];
  readonly #flows = new Flows<VirtualConnection>();
  readonly #connections = new Set<VirtualConnection>();
  readonly #probes = new VirtualProbes();
  #silentProbes = 0;

  constructor(world: CallWorld, index: 0 | 1) {
    this.#world = world;
    this.node = world.network.node(dispatcherHosts[index]);
    const host = testHost(this.node.host(), {
      isActive: () => this.#partnership.isActive(),
      sendSip: (data: Uint8Array, to: SipAddress) =>
        this.#send(() => {
          if (!this.#partnership.isActive()) return;
          if (to.transport === undefined) world.send(data, shared, to);
          else this.#flows.find(to)?.send(data, this);
        }),
      flowTo: (peer) => this.#flows.find(peer)?.peer, // no NAT lets a new connection in
      isConnected: (peer) => this.#flows.find(peer) !== undefined,
      knownServers: () => world.servers.map(({ address }) => address),
      mayLackCalls: () => this.#partnership.mayLackCalls,
      isDead: (elementId) => world.allServers.get(elementId)?.seemsDead === true,
      outagesOf: (elementId) => this.#probes.outagesOf(elementId),
      takePorts: () => {
        let port = 20_000 + 4 * (world.random.nextUint32() % 5_000);
        while (this.ports.has(port)) port += 4;
        this.ports.add(port);
        return port;
      },
      findServers: (onFound: (servers: readonly SipServer[]) => void) =>
        void host.setTimer(1, () => {
          const inPool = world.servers.filter(({ seemsDead, isDraining }) => !seemsDead && !isDraining);
          const first = world.random.nextUint32() % Math.max(1, inPool.length);
          onFound([...inPool.slice(first), ...inPool.slice(0, first)].map(({ address }) => address));
        }),
    });
    this.dispatcher = new Dispatcher(
      host,
      { address: shared, wsPort: 80, wssPort: 443, ...world.options },
      {
        onCall: (call) => {
          this.#partnership.replication.onCall(call);
          for (const { port } of call.streams) this.ports.add(port);
        },
        onPortsFree: (port) => void this.ports.delete(port),
        onCallGone: (call) => this.#partnership.replication.onCallGone(callKey(call)),
      },
    );
    const at = (address: string): MessageTransport => ({
      ...{ protocol: 'tcp', port: 7_060, use: 'data', addresses: [address] },
    });
    this.#partnership = new Partnership(host, { id: 1 + index }, this.dispatcher.calls, {
      onActive: () => {
        world.attach(shared.host, this);
        world.serving = this;
        this.dispatcher.onActive();
        this.dispatcher.onListening();
      },
      onStandby: () => {
        for (const connection of this.#connections) connection.end();
      },
      send: (message) => this.#send(() => link.send(message), message.type !== 'alive'),
    });
    const port = world.transport.port(this.node);
    const connect: typeof port.connect = (to, handler) => this.#keep(port.connect(to, handler));
    const partner = at(dispatcherHosts[index === 0 ? 1 : 0]);
    const link = new PartnerLink(host, { connect }, partner, this.#partnership);
    void port.listen(at(dispatcherHosts[index]), (association) => link.accept(this.#keep(association)));
    const probe = (): void => {
      this.#probes.ask(world.servers);
      if (this.#partnership.isActive())
        for (const server of world.allServers.values()) this.#lookAfter(server);
      const { node } = world.dispatchers[index === 0 ? 1 : 0];
      this.#silentProbes = node.suspended ? this.#silentProbes + 1 : 0;
      if (this.#silentProbes > 2) for (const association of this.#associations.splice(0)) association.abort();
      host.setTimer(probeIntervalMs, probe);
    };
    host.setTimer(probeIntervalMs, probe);
  }

  get isActive(): boolean {
    return this.node.alive && !this.node.holding && this.#partnership.isActive();
  }

  /** Whether it works, and will go on to. */
  get isSound(): boolean {
    const isToStop = this.messagesUntilStop > 0 && this.messagesUntilStop < Infinity;
    return this.node.alive && !this.node.holding && !isToStop;
  }

  /** Whether it has all calls of the other one. */
  get isReady(): boolean {
    return this.isSound && this.#partnership.isStandbyReady;
  }

  /** The network still carries what the process has sent. */
  kill(): void {
    const { network, clock } = this.#world;
    network.suspend(this.node.address);
    clock.setTimer(20, () => this.node.die(false));
  }

  onDatagram(data: Uint8Array, port: number, from: Address): void {
    if (!this.#partnership.isActive()) return;
    if (port === shared.port) {
      this.dispatcher.onSip(data, from);
      return;
    }
    const onward = this.dispatcher.calls.route(port, from);
    if (onward !== undefined) this.#world.send(data, { ...shared, port: onward.port }, onward.to);
  }

  /** @returns undefined if it refuses the connection */
  accept(from: SipAddress, phone: ConnectionEnd): VirtualConnection | undefined {
    if (!this.isActive) return undefined;
    const connection = new VirtualConnection(this.#world, from, phone, this);
    this.#flows.add(connection);
    this.#connections.add(connection);
    return connection;
  }

  onData(data: Uint8Array, { peer }: VirtualConnection): void {
    if (this.#partnership.isActive()) this.dispatcher.onSip(data, peer);
  }

  onEnd(connection: VirtualConnection): void {
    this.#flows.delete(connection);
    this.#connections.delete(connection);
    this.dispatcher.onConnectionEnded(connection.peer.connection, true);
  }

  #lookAfter(server: VirtualServer): void {
    const { seemsDead, isDraining, elementId, host } = server;
    const { calls } = this.dispatcher;
    if (seemsDead) this.dispatcher.onServerLost(elementId);
    if ((calls.counts.of(elementId)?.subscription ?? 0) === 0) return;
    const isDrained = isDraining && calls.countOf(elementId) === 0;
    server.wasDrained ||= isDrained;
    if (isDrained || this.#world.awayMs(host) > deadAfterMs) this.dispatcher.endSubscriptions(elementId);
  }

  #keep(association: Association): Association {
    this.#associations.push(association);
    return association;
  }

  #send(now: () => void, isAboutCall = true): void {
    if (isAboutCall && --this.messagesUntilStop === 0) this.#world.network.suspend(this.node.address);
    if (this.node.suspended)
      this.#world.clock.setTimer(0, now, this.node); // when the process goes on
    else now();
  }
}

function beginAnything(world: CallWorld): void {
  const choice = world.random.nextUint32() % 20;
  if (choice === 0) world.openOffice();
  if (choice === 2) world.addDeskPhone();
  if (choice % 4 === 1) world.converse();
  else world.call();
}

export function callAllTheTime(
  world: CallWorld,
  begin: (world: CallWorld) => void = beginAnything,
): () => void {
  let isOver = false;
  const callLater = (): void => {
    if (isOver) return;
    begin(world);
    world.clock.setTimer(world.random.nextExponential(300), callLater);
  };
  callLater();
  return () => (isOver = true);
}

/**
 * The standby restarts, and the active one hangs or dies somewhere in the first copy. If it hangs, it still knows the calls, so all
 * that were answered must go on. If it dies, those that the other one has got must.
 */
async function failDuringCopy(world: CallWorld): Promise<void> {
  const { dispatchers, network, random } = world;
  if (!dispatchers.every(({ isReady }) => isReady)) return;
  const index = dispatchers[0].isActive ? 1 : 0;
  const active = dispatchers[index === 0 ? 1 : 0];
  dispatchers[index].kill();
  await world.runFor(200);
  const fresh = (dispatchers[index] = world.newDispatcher(index));
  active.messagesUntilStop = 1 + (random.nextUint32() % (1 + active.dispatcher.calls.size));
  while (!active.node.suspended) await world.runFor(20);
  await world.runFor(20);
  const dies = random.nextUint32() % 3 === 0;
  world.wasCopyCut = true;
  for (const call of active.dispatcher.calls.walk()) {
    // A request that comes again is new to whoever has not heard of it, and may get a second server.
    const [id = ''] = call.id.split('/');
    const isAsking =
      world.conversations.get(id)?.isBeginning ??
      world.callers.some((caller) => caller.id === id && caller.state === 'dials');
    if (fresh.dispatcher.calls.get(callKey(call)) === undefined && (dies || isAsking)) world.excused.add(id);
  }
  if (dies) active.kill();
  await world.runFor(random.nextBetween(400, 2_000));
  if (!dies) network.resume(active.node.address);
  await world.runFor(1_000);
}

/** Something dies, hangs, comes back or goes on. Of the two dispatchers, one always works: nobody promises more. */
function causeFault(world: CallWorld): void {
  const { clock, network, dispatchers, servers, random } = world;
  const index = random.nextUint32() % 2 === 0 ? 0 : 1;
  const dispatcher = dispatchers[index];
  const other = dispatchers[index === 0 ? 1 : 0];
  const { node } = dispatcher;
  const server = servers[random.nextUint32() % servers.length];
  const fault = random.nextUint32() % 6;
  if (!node.alive) dispatchers[index] = world.newDispatcher(index);
  else if (node.suspended && fault === 1 && other.isActive) {
    // The machine is busy, so that the other one has to wait for its turn, too. It goes on first, and knows the calls.
    const stoppedMs = random.nextBetween(250, 800);
    network.suspend(other.node.address);
    clock.setTimer(stoppedMs, () => network.resume(other.node.address));
    clock.setTimer(stoppedMs + random.nextBetween(0, 300), () => network.resume(node.address));
  } else if (node.suspended) network.resume(node.address);
  else if (!other.isReady || !dispatchers.some(({ isActive }) => isActive) || server === undefined) return;
  else if (fault < 3) {
    // It hangs in the middle of what it does for these.
    for (let callers = 0; callers < 8; callers++)
      clock.setTimer(random.nextBetween(0, 100), () => world.call());
    if (dispatcher.isActive) dispatcher.messagesUntilStop = 1 + (random.nextUint32() % 30);
    else network.suspend(node.address);
    if (fault === 0) clock.setTimer(random.nextBetween(20, 500), () => network.resume(node.address));
  } else if (fault === 3) dispatcher.kill();
  else if (fault === 4) server.isDraining = !server.isDraining;
  else if (server.node.alive) {
    server.kill();
    if (index === 0) clock.setTimer(random.nextBetween(1_000, deadAfterMs), () => restart(world, server));
  } else if (server.seemsDead) restart(world, server);
}

export function restart(world: CallWorld, server: VirtualServer): void {
  const index = world.servers.indexOf(server);
  if (index >= 0) world.servers[index] = world.newServer(server.host);
}
