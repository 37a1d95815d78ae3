import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, onTestFinished } from 'vitest';

export const users = Array.from({ length: 20 }, (_, index) => `user${index}`);

/** Records which login each entry point into application code sees. */
export class ContextAudit {
  readonly login = new AsyncLocalStorage<string>();
  /** Every entry point writes its owner into this store with `enterWith`, so a context that is reused shows. */
  readonly #lastOwner = new AsyncLocalStorage<string>();
  readonly #owners = new Map<string, Set<string>>();
  readonly #violations = new Set<string>();

  constructor() {
    // Test files share a process, and an enabled store slows down all promises on Node 20.
    onTestFinished(() => {
      this.login.disable();
      this.#lastOwner.disable();
    });
  }

  /** Runs `work` for all users at once, each with its own login. */
  asEachUser<T>(work: (user: string) => T): Promise<Awaited<T>[]> {
    return Promise.all(users.map((user) => this.login.run(user, () => Promise.resolve(user).then(work))));
  }

  /** @param owner whose work this is, known without the async context */
  check(entryPoint: string, owner: string, expectedLogin = owner): void {
    const [login, lastOwner = owner] = [this.login.getStore(), this.#lastOwner.getStore()];
    this.#owners.set(entryPoint, (this.#owners.get(entryPoint) ?? new Set<string>()).add(owner));
    if (login !== expectedLogin) this.#violations.add(`${entryPoint} of ${owner} saw the login ${login}`);
    if (lastOwner !== owner) this.#violations.add(`${entryPoint} of ${owner} saw what ${lastOwner} entered`);
    this.#lastOwner.enterWith(owner);
  }

  /** For an entry point whose arguments name no user. The test has to expect that each user reaches it. */
  checkCurrent(entryPoint: string): void {
    const login = this.login.getStore() ?? 'nobody';
    this.check(entryPoint, users.includes(login) ? login : 'a user');
  }

  ownersAt(entryPoint: string): number {
    return this.#owners.get(entryPoint)?.size ?? 0;
  }

  /** Expects no violation, and that all users have reached each of these entry points. */
  expectClean(entryPoints: readonly string[]): void {
    expect([...this.#violations]).toEqual([]);
    expect(entryPoints.filter((entryPoint) => this.ownersAt(entryPoint) < users.length)).toEqual([]);
  }
}
