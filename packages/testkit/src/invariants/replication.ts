import type { Element } from '@rserpool/pool-engine';
import type { EnrpMessage, HandleTableResponse, HandleUpdate, MessageTransport } from '@rserpool/wire';
import type { PoolWorld, ProcessEvent, RegistrarProcess, WorldProcess } from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';
import type { WorldRules } from './invariant.ts';
import { elementKey } from './views.ts';

/**
 * A registrar removes an element of a peer because of a peer's message only where that peer is its home (RFC 5353 section 3.3), and
 * gives it another home only because that registrar says so, or by a takeover of the one before, or because the element
 * speaks to it.
 */
export class OnlyTheHomeSpeaks extends Invariant {
  readonly name = 'only-the-home-speaks';
  /** The message that is being worked on. */
  #enrp: { readonly by: WorldProcess; readonly message: EnrpMessage } | undefined;
  /** Whose handle table was read to its end; what it does not list is removed part by part. */
  readonly #listedBy = new WeakMap<WorldProcess, Set<number>>();

  override onEnrpReceived(by: WorldProcess, _from: MessageTransport, message: EnrpMessage): void {
    this.#enrp = { by, message };
    if (message.type !== 'handle-table-response' || message.more || message.rejected) return;
    const listed = this.#listedBy.get(by) ?? new Set();
    this.#listedBy.set(by, listed.add(message.senderId));
  }

  override afterRegistrarEvent(): void {
    this.#enrp = undefined;
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'removed') this.#removed(by, event);
    if (event.type === 'home-changed') this.#homeChanged(by, event);
  }

  #removed(by: WorldProcess, event: ProcessEvent & { readonly type: 'removed' }): void {
    const key = elementKey(event.poolHandle, event.elementId);
    const ownId = this.#ownId(by);
    const { reason, homeRegistrarId } = event;
    if (reason === 'unlisted') {
      if (this.#listedBy.get(by)?.has(homeRegistrarId) !== true) {
        this.violated(`${by.name} removed ${key} of ${homeRegistrarId}, which never listed its elements`);
      }
    } else if (reason === 'removed-by-home') {
      const senderId = this.#enrp?.message.senderId;
      if (senderId !== homeRegistrarId) {
        this.violated(
          `${by.name} removed ${key} of ${homeRegistrarId} (${reason}) by a message of ${senderId ?? 'nobody'}`,
        );
      }
    } else if (reason !== 'expired' && reason !== 'unreachable-from-here' && homeRegistrarId !== ownId) {
      this.violated(`${by.name} removed ${key} of ${homeRegistrarId}: ${reason}`);
    }
  }

  #homeChanged(by: WorldProcess, event: ProcessEvent & { readonly type: 'home-changed' }): void {
    const { fromId, toId } = event;
    const key = elementKey(event.poolHandle, event.elementId);
    if (fromId === toId) this.violated(`${by.name} tells that ${key} moved from ${fromId} to ${toId}`);
    if (toId === this.#ownId(by) || this.#enrp === undefined) return; // it took the target over, or continues a takeover
    const { message } = this.#enrp;
    if (message.senderId === toId || message.type === 'handle-table-response') return;
    this.violated(`${by.name} gave ${key} of ${fromId} to ${toId} by a message of ${message.senderId}`);
  }

  #ownId(by: WorldProcess): number | undefined {
    const process = this.world.process(by.name);
    return process?.kind === 'registrar' ? process.engine.id : undefined;
  }
}

/**
 * A registrar that takes a registration, or removes an element of its own, tells each peer that it has an association with, at once
 * (RFC 5353 section 3.3). The audit would find it later; a user of a peer cannot wait for that.
 */
export class UpdatesTold extends Invariant {
  readonly name = 'updates-told';
  /** What the process has changed in this event, and must announce. */
  readonly #changes: string[] = [];
  /** How often each was told. */
  readonly #told = new Map<string, number>();

  override onEvent(_by: WorldProcess, event: ProcessEvent): void {
    // A pool element too is 'registered', but names no pool.
    if (event.type === 'registered' && 'poolHandle' in event) {
      this.#changes.push(`add ${elementKey(event.poolHandle, event.elementId)}`);
    } else if (event.type === 'removed') {
      const change = `delete ${elementKey(event.poolHandle, event.elementId)}`;
      this.#changes.push(`${change} of ${event.homeRegistrarId}`);
    }
  }

  override onEnrpSent(_by: WorldProcess, _to: MessageTransport, message: EnrpMessage): void {
    if (message.type !== 'handle-update') return;
    const { action, element, poolHandle, senderId } = message;
    const told = `${action} ${elementKey(poolHandle, element.elementId)}`;
    const change = action === 'add' ? told : `${told} of ${senderId}`;
    this.#told.set(change, (this.#told.get(change) ?? 0) + 1);
  }

  override afterRegistrarEvent({ engine, name }: RegistrarProcess): void {
    if (this.#changes.length > 0 && engine.phase !== 'stopped') {
      const reached = engine
        .peers()
        .filter(({ roundTripTimeMs, state }) => state === 'active' && roundTripTimeMs !== undefined);
      for (const change of this.#changes) {
        const told = this.#told.get(change) ?? 0;
        const isOwn = change.startsWith('add ') || change.endsWith(` of ${engine.id}`);
        if (isOwn && told < reached.length) {
          this.violated(`${name} told ${told} of ${reached.length} peers: ${change}`);
        }
      }
    }
    if (this.#changes.length > 0) this.#changes.length = 0;
    if (this.#told.size > 0) this.#told.clear();
  }
}

/**
 * What a peer says about its own elements holds at once (RFC 5353 section 3.3): those that it adds are there and its own, unless this
 * registrar owns them itself, or gets them back at once by a registration that has waited, or a limit refuses them; those that it removes are gone.
 */
export class UpdatesObeyed extends Invariant {
  readonly name = 'updates-obeyed';
  readonly #rules: WorldRules;
  /** The update that is being worked on. */
  #update: { readonly message: HandleUpdate; readonly refusedBefore: number } | undefined;

  constructor(world: PoolWorld, rules: WorldRules) {
    super(world);
    this.#rules = rules;
  }

  override onEnrpReceived(by: WorldProcess, _from: MessageTransport, message: EnrpMessage): void {
    this.#update = undefined;
    const registrar = this.world.process(by.name);
    if (registrar?.kind !== 'registrar' || message.type !== 'handle-update' || this.#rules.mangled) return;
    const { engine } = registrar;
    const { poolHandle, element, senderId } = message;
    const known = engine.handlespace.find(poolHandle, element.elementId);
    const isPeer = engine.hasPeer(senderId);
    if (engine.phase === 'stopped' || !isPeer || element.homeRegistrarId !== senderId) return;
    if (
      message.action === 'delete' ? known?.homeRegistrarId === senderId : known?.homeRegistrarId !== engine.id
    ) {
      this.#update = { message, refusedBefore: engine.statistics.elementsRefused };
    }
  }

  override onEvent(_by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'registered' && event.elementId === this.#update?.message.element.elementId)
      this.#update = undefined;
  }

  override afterRegistrarEvent(registrar: RegistrarProcess): void {
    const update = this.#update;
    this.#update = undefined;
    if (update?.refusedBefore === registrar.engine.statistics.elementsRefused) {
      this.#check(registrar, update.message);
    }
  }

  #check({ engine, name }: RegistrarProcess, { action, element, poolHandle, senderId }: HandleUpdate): void {
    const key = elementKey(poolHandle, element.elementId);
    const found = engine.handlespace.find(poolHandle, element.elementId);
    if (action === 'delete' && found !== undefined) {
      this.violated(`${name} still lists ${key}, which its home ${senderId} has just removed`);
    }
    if (action === 'add' && found?.homeRegistrarId !== senderId) {
      this.violated(
        `${name} has ${key} with the home ${found?.homeRegistrarId ?? 'none'}, ${senderId} has just added it`,
      );
    }
  }
}

/** A handle table that a peer reads. */
interface Download {
  readonly ownChildrenOnly: boolean;
  /** What was there when it began, and has not gone or moved since: it must be listed. */
  readonly expected: Map<string, Element>;
  readonly listed: Set<string>;
}

/** A handle table lists what is there from its first page to its last (RFC 5353 section 3.2.3), or all registrars forget it. */
export class TablesComplete extends Invariant {
  readonly name = 'tables-complete';
  readonly #rules: WorldRules;
  /** By registrar and, as its peer's addresses may become known one after the other, the host and port of the other end. */
  readonly #downloads = new Map<WorldProcess, Map<string, Download>>();

  constructor(world: PoolWorld, rules: WorldRules) {
    super(world);
    this.#rules = rules;
  }

  override onEnrpReceived(by: WorldProcess, from: MessageTransport, message: EnrpMessage): void {
    const registrar = this.world.process(by.name);
    if (message.type !== 'handle-table-request' || registrar?.kind !== 'registrar' || this.#rules.mangled)
      return;
    const { ownChildrenOnly } = message;
    const downloads = this.#downloads.get(by) ?? new Map<string, Download>();
    this.#downloads.set(by, downloads);
    if (downloads.get(this.#wayOf(from))?.ownChildrenOnly === ownChildrenOnly) return;
    downloads.set(this.#wayOf(from), {
      ownChildrenOnly,
      expected: snapshot(registrar, ownChildrenOnly),
      listed: new Set(),
    });
  }

  override onEnrpSent(by: WorldProcess, to: MessageTransport, message: EnrpMessage): void {
    const download = this.#downloads.get(by)?.get(this.#wayOf(to));
    if (message.type !== 'handle-table-response' || download === undefined) return;
    list(download, message);
    if (message.more) return;
    this.#downloads.get(by)?.delete(this.#wayOf(to));
    for (const [key, element] of message.rejected ? [] : download.expected) {
      const registrar = this.world.process(by.name);
      if (registrar?.kind !== 'registrar' || download.listed.has(key)) continue;
      if (registrar.engine.handlespace.find(element.pool.handle, element.elementId) === element) {
        this.violated(`${by.name} did not list ${key} in the handle table for ${message.receiverId}`);
      }
    }
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type !== 'home-changed') return;
    const key = elementKey(event.poolHandle, event.elementId);
    for (const { expected } of this.#downloads.get(by)?.values() ?? []) expected.delete(key);
  }

  #wayOf({ addresses, port }: MessageTransport): string {
    return `${this.world.nameOf(addresses[0] ?? '')} ${port}`;
  }
}

function snapshot({ engine }: RegistrarProcess, ownChildrenOnly: boolean): Map<string, Element> {
  const elements = new Map<string, Element>();
  for (const pool of engine.handlespace.pools()) {
    for (const element of pool.elements()) {
      if (ownChildrenOnly && element.homeRegistrarId !== engine.id) continue;
      elements.set(elementKey(pool.handle, element.elementId), element);
    }
  }
  return elements;
}

function list({ listed }: Download, { pools }: HandleTableResponse): void {
  for (const { poolHandle, elements } of pools) {
    for (const { elementId } of elements) listed.add(elementKey(poolHandle, elementId));
  }
}

/**
 * A resynchronisation removes just the elements that the peer's handle table did not list, and that it did not come to own
 * meanwhile (RFC 5353 section 3.6.3).
 */
export class ListedElementsKept extends Invariant {
  readonly name = 'listed-elements-kept';
  readonly #rules: WorldRules;
  /** By registrar and peer: what the peer's last table has listed as its own, and what it came to own since. */
  readonly #listed = new Map<WorldProcess, Map<number, Set<string>>>();
  /** Whether the last request was one for a peer's own elements, not for a mentor's whole table. */
  readonly #asksForOwn = new WeakMap<WorldProcess, boolean>();
  /** The page that is being processed: a request in the same event continues its table, any other request begins a new one. */
  #pageFrom: number | undefined;

  constructor(world: PoolWorld, rules: WorldRules) {
    super(world);
    this.#rules = rules;
  }

  override onEnrpSent(by: WorldProcess, _to: MessageTransport, message: EnrpMessage): void {
    if (message.type !== 'handle-table-request') return;
    const wasOwn = this.#asksForOwn.get(by) === true;
    this.#asksForOwn.set(by, message.ownChildrenOnly);
    if (message.receiverId === this.#pageFrom && wasOwn === message.ownChildrenOnly) return;
    this.#listed.get(by)?.delete(message.receiverId);
  }

  override onEnrpReceived(by: WorldProcess, _from: MessageTransport, message: EnrpMessage): void {
    const { senderId } = message;
    if (message.type === 'handle-update' && message.action === 'add') {
      this.#listedOf(by, senderId).add(elementKey(message.poolHandle, message.element.elementId));
    }
    if (message.type !== 'handle-table-response') return;
    this.#pageFrom = message.more ? senderId : undefined;
    const listed = this.#listedOf(by, senderId);
    for (const { poolHandle, elements } of message.pools) {
      for (const { elementId, homeRegistrarId } of elements) {
        if (homeRegistrarId === senderId) listed.add(elementKey(poolHandle, elementId));
      }
    }
  }

  override afterRegistrarEvent(): void {
    this.#pageFrom = undefined;
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'home-changed') {
      this.#listedOf(by, event.toId).add(elementKey(event.poolHandle, event.elementId));
    }
    if (event.type === 'resynchronised' && !this.#rules.mangled) this.#resynchronised(by, event.registrarId);
    if (event.type !== 'removed' || event.reason !== 'unlisted' || this.#rules.mangled) return;
    const registrar = this.world.process(by.name);
    if (registrar?.kind !== 'registrar' || registrar.engine.statistics.elementsRefused > 0) return;
    const key = elementKey(event.poolHandle, event.elementId);
    if (this.#listed.get(by)?.get(event.homeRegistrarId)?.has(key) === true) {
      this.violated(`${by.name} removed ${key}, which ${event.homeRegistrarId} has just listed`);
    }
  }

  #resynchronised(by: WorldProcess, peerId: number): void {
    const registrar = this.world.process(by.name);
    if (registrar?.kind !== 'registrar') return;
    const listed = this.#listedOf(by, peerId);
    for (const { elementId, pool } of registrar.engine.handlespace.ownedBy(peerId)) {
      const key = elementKey(pool.handle, elementId);
      if (!listed.has(key)) this.violated(`${by.name} keeps ${key}, which ${peerId} does not list`);
    }
  }

  #listedOf(by: WorldProcess, peerId: number): Set<string> {
    const ofPeers = this.#listed.get(by) ?? new Map<number, Set<string>>();
    const listed = ofPeers.get(peerId) ?? new Set();
    this.#listed.set(by, ofPeers.set(peerId, listed));
    return listed;
  }
}
