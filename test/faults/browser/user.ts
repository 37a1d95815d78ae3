// A user's browser, and what the user expects to find in each of its tabs.
import assert from 'node:assert/strict';
import { until } from '@rserpool/testkit/until';
import type { RandomStream } from '@rserpool/virtual-network';
import type { BrowserContext } from 'playwright-core';
import { describe } from './outside.ts';
import type { View } from './shop.ts';
import type { Site, Visitor } from './site.ts';
import { Tab } from './tab.ts';

interface Expected {
  /** Empty until somebody has used the session while logged in. */
  owner: string;
  view: View;
}

export interface Setting extends Visitor {
  readonly site: Site;
  readonly context: BrowserContext;
  readonly url: string;
  /** The tabs use `localStorage`. */
  readonly isShared: boolean;
  readonly random: RandomStream;
  /** Chooses interruptions by their names. */
  readonly only: RegExp;
  readonly note: (event: string, detail?: unknown) => void;
}

const empty = (): Expected => ({ owner: '', view: { cart: [], orders: [], turns: [] } });
let logins = 0;

export class User {
  readonly setting: Setting;
  /** Empty while logged out. */
  name = '';
  /** The one in front. */
  tab: Tab;
  readonly #expected = new Map<Tab, Expected>();
  /** Since the last call that was given up, whose running step may have its effect at any time. */
  #logins: string[] = [''];
  #judgedEffects = 0;

  constructor(setting: Setting, tab: Tab) {
    this.setting = setting;
    this.tab = tab;
    this.#expected.set(tab, empty());
  }

  get tabs(): Tab[] {
    return [...this.#expected.keys()];
  }

  get expected(): Expected {
    return this.#expected.get(this.tab) ?? assert.fail('the tab is closed');
  }

  below(limit: number): number {
    return Math.floor(this.setting.random.nextBetween(0, limit));
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)] as T;
  }

  /** Opens one if there is none. */
  async otherTab(): Promise<Tab> {
    const { context, url, isShared } = this.setting;
    const tab = this.tabs.find((each) => each !== this.tab) ?? (await Tab.open(context, url));
    if (!this.#expected.has(tab)) this.#expected.set(tab, isShared ? this.expected : empty());
    return tab;
  }

  /** Another tab with this session, where there can be one. */
  async twin(): Promise<Tab> {
    return this.setting.isShared ? this.otherTab() : this.tab;
  }

  async closeTab(): Promise<void> {
    const closed = this.tab;
    this.tab = await this.otherTab();
    this.#expected.delete(closed);
    await closed.close();
  }

  async goBack(): Promise<void> {
    const { note, isShared } = this.setting;
    if (await this.tab.goBack()) note(`cached page on ${isShared ? 'local' : 'session'}Storage`);
    else note('uncached page');
  }

  /** @param name empty to log out, leaving the storage as it is */
  async logIn(name: string): Promise<void> {
    const login = name && `${name}.${++logins}`;
    this.name = name;
    this.#logins.push(login);
    await this.tab.pressAndWait('logIn', login);
    await this.tab.evaluate('document.cookie'); // waits until the browser has stored it
  }

  async logOutAndClear(tab = this.tab): Promise<void> {
    await tab.pressAndWait('clear');
    await this.logIn('');
    Object.assign(this.expected, empty());
  }

  forgetLogins(): void {
    this.#logins = [''];
  }

  async isIdle(): Promise<boolean> {
    return (await Promise.all(this.tabs.map((tab) => tab.isIdle()))).every(Boolean);
  }

  takeEffects(): string[] {
    const { effects, clashes } = this.setting.outside;
    const fresh = effects.slice(this.#judgedEffects);
    this.#judgedEffects = effects.length;
    assert.deepEqual(clashes.splice(0), [], 'one key for two things');
    return fresh.filter(({ login }) => this.#logins.includes(login)).map(describe);
  }

  async view(): Promise<View> {
    const { end, message, result } = await this.tab.pressAndWait('view');
    assert.equal(end, 'done', `the session does not open: ${message}`);
    return result as View;
  }

  /** Compares the tab with what the user has done. @returns false if its session is somebody else's */
  async check(): Promise<boolean> {
    const { expected } = this;
    await until(() => this.isIdle());
    expected.owner ||= this.name;
    const isOwn = expected.owner === this.name;
    if (isOwn) assert.deepEqual(await this.view(), expected.view, 'a wrong session');
    else assert.equal((await this.tab.pressAndWait('view')).end, 'wrong-owner', "another user's session");
    assert.deepEqual(this.takeEffects(), [], 'effects without a click');
    assert.deepEqual(this.tab.uncaught, [], 'an uncaught exception');
    return isOwn;
  }
}
