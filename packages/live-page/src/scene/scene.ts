import { CaptureWriter } from '@rserpool/capture';
import { PoolWorld } from '@rserpool/virtual-network';
import type { PoolProcess } from '@rserpool/virtual-network';
import { mayBeginPicture, percentOf, restCheckIntervalMs, tilesOf } from '../pictures.ts';
import type { PoolView } from '../view.ts';
import type { Action, Moment } from './action.ts';
import { elementNames, idOf, kindOf, nameOf, registrarNames, userNames } from './cast.ts';
import { FractalElements } from './fractal-elements.ts';
import { fractalPool, Tile } from './painting-user.ts';
import { viewOf } from './scene-view.ts';
import { WorldLog } from './world-log.ts';

/** Timers of a network that wants to notice failures soon. */
const registrarTimers = {
  heartbeatCycleMs: 1_000,
  maxTimeLastHeardMs: 2_000,
  maxTimeNoResponseMs: 1_000,
  takeoverRetryMs: 1_000,
  keepAliveIntervalMs: 1_500,
  keepAliveTimeoutMs: 1_500,
  lostElementGraceMs: 800,
  reconnectMinMs: 200,
  reconnectMaxMs: 1_000,
};

interface TiledPicture {
  readonly number: number;
  readonly tiles: Tile[];
  completeTiles: number;
  hasEnded: boolean;
}

/** Registrars and elements start before the scene begins. */
const startMs = 2_300;
/** Of the last three minutes at least. */
const keptPacketBytes = 30 * 1024 * 1024;

/** The pool of the page: the engines that ship, in virtual time. The same moment gives the same scene, always. */
export class Scene {
  readonly log: WorldLog;
  /** For Wireshark, which shows the time of the scene as the time of day. */
  readonly packets = new CaptureWriter(keptPacketBytes);
  readonly pictures = new Map<string, TiledPicture>();
  /** Parts that arrived, complete pictures, points that never came, sessions that moved, and the longest of the pauses that are over. */
  readonly totals = { parts: 0, pictures: 0, missingPoints: 0, moved: 0, longestPauseMs: 0 };
  /** Names of the components that are off because they were unplugged. */
  readonly unplugged = new Set<string>();
  readonly #world: PoolWorld;
  /** Names of the users that wait to begin their next picture. */
  readonly #resting = new Set<string>();
  #actions: readonly Action[];
  #nextAction = 0;

  constructor({ seed, actions, timeMs }: Moment) {
    this.#actions = actions;
    this.#world = new PoolWorld({
      seed,
      fidelity: 'rfc',
      network: { failureDetectionMs: 2_500, connectTimeoutMs: 1_000 },
    });
    for (const name of [...registrarNames, ...elementNames, ...userNames]) this.#world.addressesOf(name);
    this.log = new WorldLog(this.#world, startMs);
    this.#world.observers.push(this.log, {
      onPacket: (packet) => this.packets.add({ ...packet, timeMs: packet.timeMs - startMs }),
    });
    for (const [names, atMs] of [
      [registrarNames, 0],
      [elementNames, 1_500],
      [userNames, startMs],
    ] as const) {
      this.#world.clock.runTo(atMs);
      for (const name of names) this.#start(name);
    }
    this.log.notes.length = 0;
    this.advanceTo(timeMs);
  }

  /** Since the scene began. */
  get nowMs(): number {
    return this.log.nowMs;
  }

  get view(): PoolView {
    return viewOf(this);
  }

  process(name: string): PoolProcess | undefined {
    return this.#world.process(name);
  }

  /** The tiles of the picture that a user is getting; none while it rests or is off. */
  tilesInProgress(name: string): readonly Tile[] {
    if (this.process(name) === undefined || this.#resting.has(name)) return [];
    return this.pictures.get(name)?.tiles ?? [];
  }

  /** The longest pause that a user has felt, or is feeling now. */
  get longestPauseMs(): number {
    const tiles = userNames.flatMap((name) => this.tilesInProgress(name));
    return Math.max(this.totals.longestPauseMs, ...tiles.map(({ runningPauseMs }) => runningPauseMs));
  }

  #hasServer(): boolean {
    return elementNames.some((name) => {
      const process = this.process(name);
      return process?.kind === 'element' && !process.node.suspended && process.engine.acceptsSessions;
    });
  }

  /** Takes the place of the actions that were still to come. @param actions those of the past, and then others */
  continueWith(actions: readonly Action[]): void {
    this.#actions = actions;
    this.advanceTo(this.nowMs);
  }

  #act({ who, verb }: Action): void {
    const world = this.#world;
    const process = this.process(who);
    if (verb === 'start') return this.#restart(who);
    if (process === undefined) return;
    if (verb === 'kill' || verb === 'unplug') this.#end(who, verb);
    if (verb === 'hang') world.suspend(who);
    if (verb === 'wake') world.resume(who);
    if (verb === 'drain' && process.kind === 'element') {
      process.drain();
      this.log.add(who, { type: 'drain' });
    }
  }

  /** A drained element has nothing left to do, so its process ends without a note. */
  #restart(name: string): void {
    const process = this.process(name);
    if (process?.kind === 'element' && !process.engine.acceptsSessions)
      this.#world.network.kill(process.node.address, 'process');
    else if (process !== undefined) return;
    this.unplugged.delete(name);
    this.#start(name);
  }

  #end(name: string, verb: 'kill' | 'unplug'): void {
    const missingPoints = missingPointsOf(this.tilesInProgress(name));
    this.totals.longestPauseMs = this.longestPauseMs;
    if (verb === 'unplug') this.unplugged.add(name);
    this.#world.kill(name, verb === 'kill' ? 'process' : 'machine');
    if (missingPoints === 0) return;
    this.totals.missingPoints += missingPoints;
    const number = this.pictures.get(name)?.number ?? 0;
    this.log.add(name, { type: 'picture-lost', number, percent: percentOf(missingPoints), missingPoints });
  }

  advanceTo(timeMs: number): void {
    for (;;) {
      const action = this.#actions[this.#nextAction];
      if (action === undefined || action.atMs > timeMs) break;
      this.#nextAction++;
      this.#runTo(action.atMs);
      const hadServer = this.#hasServer();
      this.#act(action);
      if (hadServer && !this.#hasServer()) this.log.add(action.who, { type: 'last-server' });
    }
    this.#runTo(timeMs);
  }

  #runTo(timeMs: number): void {
    this.#world.clock.runTo(startMs + Math.round(timeMs));
  }

  #start(name: string): void {
    const kind = kindOf(name);
    const registrars = registrarNames;
    if (kind === 'registrar')
      this.#world.startRegistrar(name, {
        registrarId: idOf(name),
        peers: registrars.filter((other) => other !== name),
        timers: registrarTimers,
      });
    else if (kind === 'element')
      this.#world.startElement(name, {
        pool: fractalPool,
        elementId: idOf(name),
        registrars,
        policy: { name: 'least-used', load: 0 },
        reregistrationIntervalMs: 5_000,
        service: (context) => new FractalElements(context),
      });
    else {
      this.#world.startUser(name, { registrars });
      this.#rest(name, -Infinity);
    }
  }

  /** Lets a user wait until it may begin its next picture. */
  #rest(name: string, sinceMs: number): void {
    const user = this.process(name);
    if (user?.kind !== 'user') return;
    const other = userNames.find((each) => each !== name) ?? '';
    if (mayBeginPicture(this.nowMs - sinceMs, this.#shareOf(other))) {
      this.#resting.delete(name);
      this.#paint(name);
    } else {
      this.#resting.add(name);
      user.host.setTimer(restCheckIntervalMs, () => this.#rest(name, sinceMs));
    }
  }

  /** How much of a user's picture has arrived, as {@link mayBeginPicture} takes it. */
  #shareOf(name: string): number | undefined {
    const user = this.process(name);
    if (user === undefined || user.node.suspended) return undefined;
    if (this.#resting.has(name)) return 1;
    const tiles = this.pictures.get(name)?.tiles ?? [];
    return tiles.reduce((sum, { share }) => sum + share / tiles.length, 0);
  }

  /** The next picture of a user. */
  #paint(name: string): void {
    const user = this.process(name);
    if (user?.kind !== 'user') return;
    const number = (this.pictures.get(name)?.number ?? 0) + 1;
    const picture: TiledPicture = { number, tiles: [], completeTiles: 0, hasEnded: false };
    this.pictures.set(name, picture);
    for (const [index, parameters] of tilesOf(name, number).entries())
      picture.tiles.push(
        new Tile(user, parameters, 60 * index, {
          onPart: () => this.totals.parts++,
          onMoved: ({ fromElementId, pauseMs }, toElementId) => {
            this.totals.moved++;
            this.totals.longestPauseMs = Math.max(this.totals.longestPauseMs, pauseMs);
            this.log.add(name, {
              type: 'part-moved',
              part: index + 1,
              from: nameOf(fromElementId),
              to: nameOf(toElementId),
              pauseMs,
            });
          },
          onComplete: () => {
            if (++picture.completeTiles < picture.tiles.length) return;
            picture.hasEnded = true;
            const missing = missingPointsOf(picture.tiles);
            if (missing === 0) this.totals.pictures++;
            this.totals.missingPoints += missing;
            this.log.add(name, { type: 'picture', number, missingPoints: missing });
            this.#rest(name, this.nowMs);
          },
        }),
      );
  }
}

function missingPointsOf(tiles: readonly Tile[]): number {
  return tiles.reduce((sum, { picture }) => sum + picture.missingPoints, 0);
}
