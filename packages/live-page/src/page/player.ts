import type { CaptureWriter } from '@rserpool/capture';
import type { Picture } from '../pictures.ts';
import { linkFromHash, longestMs, momentToHash } from '../scene/action.ts';
import type { Action, Moment } from '../scene/action.ts';
import type { WorldLog } from '../scene/world-log.ts';
import { actionSentence } from '../sentences.ts';
import type { Deed, PoolView } from '../view.ts';
import type { Freshness } from './freshness.ts';
import type { Source, Traffic } from './source.ts';

/** Virtual time that a frame may cover, so that a slow machine shows slow motion instead of a page that hangs. */
const longestFrameMs = 100;
/** How often text and pictures are drawn; moving messages are drawn with every frame. */
const redrawMs = 120;
/** The slider grows by this much when the scene reaches its end. */
const railStepMs = 60_000;

/** A world in virtual time. The same moment gives the same world, always. */
export interface PlayedWorld {
  readonly nowMs: number;
  readonly view: PoolView;
  readonly log: WorldLog;
  /** The latest picture of each user, if users paint. */
  readonly pictures?: ReadonlyMap<string, Picture>;
  /** Undefined if messages travel without packets. */
  readonly packets?: CaptureWriter;
  /** May stop earlier, at the world's end. */
  advanceTo(timeMs: number): void;
  continueWith(actions: readonly Action[]): void;
}

/** Plays a world, and goes back by computing it again. */
export class Player implements Source {
  speed = 1;
  isPlaying: boolean;
  readonly #seed: number;
  #actions: Action[];
  readonly #begin: (moment: Moment) => PlayedWorld;
  #world: PlayedWorld;
  /** Time that is left of the last frame, below a millisecond. */
  #restMs = 0;
  /** Where it is going as fast as it can. */
  #goalMs: number | undefined;
  /** The end of the slider when the visitor last went back, or changed the story. */
  #furthestMs = 0;
  /** The wrong parts of its link, until the visitor changes the story. */
  #ignored: readonly string[];

  /** @param hash of the page's address; a link to a moment shows it standing still */
  constructor(hash: string, begin: (moment: Moment) => PlayedWorld) {
    const { moment, ignored } = linkFromHash(hash);
    this.#ignored = ignored;
    this.#seed = moment.seed;
    this.#actions = [...moment.actions];
    this.#begin = begin;
    this.#world = begin({ ...moment, timeMs: 0 });
    this.isPlaying = moment.timeMs === 0;
    this.goTo(moment.timeMs);
  }

  get world(): PlayedWorld {
    return this.#world;
  }

  get view(): PoolView {
    return this.#world.view;
  }

  get pictures(): PlayedWorld['pictures'] {
    return this.#world.pictures;
  }

  get traffic(): Traffic {
    return this.#world.log;
  }

  get freshness(): Freshness {
    if (this.#goalMs !== undefined) return { isOld: false, notice: 'Computing …' };
    const notice = `These parts of the link are not valid, and were left out: ${this.#ignored.join(', ')}`;
    return { isOld: false, notice: this.#ignored.length === 0 ? undefined : notice };
  }

  get lastAction(): string | undefined {
    const lastMs = this.#actions.findLast(({ atMs }) => atMs <= this.#world.nowMs)?.atMs;
    if (lastMs === undefined) return undefined;
    return `${actionSentence(this.#actions.filter(({ atMs }) => atMs === lastMs))}.`;
  }

  /** The end of the slider. It covers every action and every moment so far, so going back does not change it. */
  get endMs(): number {
    const furthestMs = Math.max(this.#furthestMs, this.timeMs, this.#actions.at(-1)?.atMs ?? 0);
    return Math.max(1, Math.ceil(furthestMs / railStepMs)) * railStepMs;
  }

  /** Where it is, or is going. */
  get timeMs(): number {
    return this.#goalMs ?? this.#world.nowMs;
  }

  get actions(): readonly Action[] {
    return this.#actions;
  }

  /** For the address of the page: this very moment. */
  get hash(): string {
    return `#${momentToHash({ seed: this.#seed, timeMs: this.timeMs, actions: this.#actions })}`;
  }

  /** Advances the world with every frame. */
  follow(onNews: () => void): () => void {
    let lastMs = performance.now();
    let drawnMs = lastMs;
    const onFrame = (nowMs: number): void => {
      frame = requestAnimationFrame(onFrame);
      const wasMoving = this.#isMoving();
      if (this.#goalMs === undefined) this.#advance(nowMs - lastMs);
      else this.#approach();
      lastMs = nowMs;
      // The end of a world, or of the way, is drawn at once, and then nothing more.
      if (!wasMoving || (this.#isMoving() && nowMs - drawnMs < redrawMs)) return;
      drawnMs = nowMs;
      onNews();
    };
    let frame = requestAnimationFrame(onFrame);
    return () => cancelAnimationFrame(frame);
  }

  #isMoving(): boolean {
    return this.isPlaying || this.#goalMs !== undefined;
  }

  /** @param elapsedMs real time since the last frame */
  #advance(elapsedMs: number): void {
    if (!this.isPlaying) return;
    const passedMs = Math.min(elapsedMs * this.speed, longestFrameMs) + this.#restMs;
    const wholeMs = Math.floor(passedMs);
    this.#restMs = passedMs - wholeMs;
    const timeMs = this.#world.nowMs + wholeMs;
    if (timeMs <= longestMs) this.#world.advanceTo(timeMs);
    this.isPlaying = this.#world.nowMs >= timeMs; // a frame may have begun before the one that was measured last
  }

  /** What would have happened later does not: a visitor changes the story from here. */
  act(deeds: readonly Deed[]): void {
    const atMs = this.#world.nowMs;
    this.#furthestMs = this.endMs;
    this.#goalMs = undefined;
    this.#ignored = [];
    const done = deeds.map((deed) => ({ ...deed, atMs }));
    this.#actions = [...this.#actions.filter((action) => action.atMs <= atMs), ...done];
    this.#world.continueWith(this.#actions);
  }

  goTo(timeMs: number): void {
    this.#furthestMs = this.endMs;
    if (timeMs < this.#world.nowMs)
      this.#world = this.#begin({ seed: this.#seed, timeMs: 0, actions: this.#actions });
    this.#goalMs = timeMs;
    this.#approach();
  }

  /** Computes for a moment only: a minute of the world takes seconds, and the page has to answer. */
  #approach(): void {
    const endMs = performance.now() + longestFrameMs;
    while (this.#goalMs !== undefined && performance.now() < endMs) {
      const nextMs = Math.min(this.#goalMs, this.#world.nowMs + longestFrameMs);
      this.#world.advanceTo(nextMs);
      const isThere = nextMs === this.#goalMs || this.#world.nowMs < nextMs; // or at the world's end
      if (isThere) this.#goalMs = undefined;
    }
  }
}
